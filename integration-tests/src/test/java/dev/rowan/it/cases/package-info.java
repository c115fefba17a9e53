/**
 * The hand-written conformance cases. Each rule of etcd's contract is expressed as a series of
 * requests, to which Rowan and etcd must respond identically.
 */
@NullMarked
package dev.rowan.it.cases;

import org.jspecify.annotations.NullMarked;
