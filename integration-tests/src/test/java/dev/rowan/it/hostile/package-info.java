/**
 * Tests with malicious clients. The server must keep serving other clients, and its memory use must
 * stay bounded.
 */
@NullMarked
package dev.rowan.it.hostile;

import org.jspecify.annotations.NullMarked;
