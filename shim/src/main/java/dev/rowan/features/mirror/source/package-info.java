/** The client for a mirror's source: member selection, the watch, and lease renewals. */
@NullMarked
package dev.rowan.features.mirror.source;

import org.jspecify.annotations.NullMarked;
