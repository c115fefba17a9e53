/** The client with which commands and the mirror call etcd or Rowan. */
@NullMarked
package dev.rowan.net.client;

import org.jspecify.annotations.NullMarked;
