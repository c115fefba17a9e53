/**
 * The store: etcd's keys, leases, users and watches over a revision log. It knows no port, flag or
 * quorum.
 */
@NullMarked
package dev.rowan.store;

import org.jspecify.annotations.NullMarked;
