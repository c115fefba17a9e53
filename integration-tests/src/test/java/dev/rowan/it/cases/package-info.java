/**
 * The fixed conformance cases. They express each rule of etcd's contract as requests to which Rowan
 * and etcd must respond identically.
 */
@NullMarked
package dev.rowan.it.cases;

import org.jspecify.annotations.NullMarked;
