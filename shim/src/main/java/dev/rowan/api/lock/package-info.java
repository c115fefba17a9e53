/**
 * The Lock and Election services, which are implemented as blocking in-process clients of the KV,
 * Lease and Watch services.
 */
@NullMarked
package dev.rowan.api.lock;

import org.jspecify.annotations.NullMarked;
