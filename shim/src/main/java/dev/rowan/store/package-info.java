/**
 * The store, which implements etcd's keys, leases, users and watches on top of a revision log. It
 * is independent of ports, flags and quorums.
 */
@NullMarked
package dev.rowan.store;

import org.jspecify.annotations.NullMarked;
