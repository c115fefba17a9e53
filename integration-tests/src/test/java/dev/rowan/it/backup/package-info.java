/**
 * Tests the continuous backup of the packaged server, on every backend and against a real S3
 * server.
 */
@NullMarked
package dev.rowan.it.backup;

import org.jspecify.annotations.NullMarked;
