/** Tests that run the commands in the documentation as a reader would paste them. */
@NullMarked
package dev.rowan.it.pages;

import org.jspecify.annotations.NullMarked;
