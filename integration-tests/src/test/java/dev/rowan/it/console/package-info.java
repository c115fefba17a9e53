/** Tests of the web console in a real browser, and of the history that the console shows. */
@NullMarked
package dev.rowan.it.console;

import org.jspecify.annotations.NullMarked;
