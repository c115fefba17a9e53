/** {@code Main}, and how a server is put together. */
@NullMarked
package dev.rowan.server;

import org.jspecify.annotations.NullMarked;
