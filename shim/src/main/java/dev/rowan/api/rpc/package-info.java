/**
 * The implementations of etcd's services other than Watch, Lock and Election. Each service has one
 * class, which also validates its requests.
 */
@NullMarked
package dev.rowan.api.rpc;

import org.jspecify.annotations.NullMarked;
