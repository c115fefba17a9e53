/** Compares Rowan's HTTP endpoints and JSON gateway with those of a real etcd server. */
@NullMarked
package dev.rowan.it.http;

import org.jspecify.annotations.NullMarked;
