/** Tests that run the current version together with a real build of the released version. */
@NullMarked
package dev.rowan.it.upgrade;

import org.jspecify.annotations.NullMarked;
