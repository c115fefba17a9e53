/**
 * Tests that run real clients against the packaged server: etcdctl, etcd's Go client and
 * kube-apiserver.
 */
@NullMarked
package dev.rowan.it.clients;

import org.jspecify.annotations.NullMarked;
