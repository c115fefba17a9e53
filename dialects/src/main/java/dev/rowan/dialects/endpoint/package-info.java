/** Parses the database URLs that are passed to --endpoint. */
@NullMarked
package dev.rowan.dialects.endpoint;

import org.jspecify.annotations.NullMarked;
