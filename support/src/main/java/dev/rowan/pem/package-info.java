/** Keys and certificates in PEM files, for Java's TLS and for tokens. */
@NullMarked
package dev.rowan.pem;

import org.jspecify.annotations.NullMarked;
