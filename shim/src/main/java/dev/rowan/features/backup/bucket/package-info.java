/** The storage for an archive, which is either S3 or a directory. */
@NullMarked
package dev.rowan.features.backup.bucket;

import org.jspecify.annotations.NullMarked;
