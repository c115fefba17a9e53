/** Tests of the metrics that servers export. */
@NullMarked
package dev.rowan.it.metrics;

import org.jspecify.annotations.NullMarked;
