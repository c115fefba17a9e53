/** Tests of several instances that share one database. */
@NullMarked
package dev.rowan.it.instances;

import org.jspecify.annotations.NullMarked;
