/** The continuous backup of the packaged server, on every backend and into a real S3 server. */
@NullMarked
package dev.rowan.it.backup;

import org.jspecify.annotations.NullMarked;
