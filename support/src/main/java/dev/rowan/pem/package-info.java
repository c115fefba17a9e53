/** Reads keys and certificates from PEM files, for TLS and for signing tokens. */
@NullMarked
package dev.rowan.pem;

import org.jspecify.annotations.NullMarked;
