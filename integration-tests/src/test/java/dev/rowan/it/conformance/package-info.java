/** Sends requests to a server, and compares its responses with etcd's as text. */
@NullMarked
package dev.rowan.it.conformance;

import org.jspecify.annotations.NullMarked;
