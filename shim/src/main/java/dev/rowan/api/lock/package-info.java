/** The Lock and Election services: blocking clients of KV, Lease and Watch within the server. */
@NullMarked
package dev.rowan.api.lock;

import org.jspecify.annotations.NullMarked;
