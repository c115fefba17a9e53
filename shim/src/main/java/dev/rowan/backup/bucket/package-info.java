/** Where an archive is stored: S3, or a directory. */
@NullMarked
package dev.rowan.backup.bucket;

import org.jspecify.annotations.NullMarked;
