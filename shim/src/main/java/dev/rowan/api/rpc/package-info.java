/**
 * etcd's services except Watch, Lock and Election: one class each, with the checks of their
 * requests.
 */
@NullMarked
package dev.rowan.api.rpc;

import org.jspecify.annotations.NullMarked;
