/** Builds TLS contexts from files, and verifies the certificates of clients and members. */
@NullMarked
package dev.rowan.net.tls;

import org.jspecify.annotations.NullMarked;
