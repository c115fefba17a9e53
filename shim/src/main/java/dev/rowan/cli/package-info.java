/** The process: its command line, its commands, its signals and its heap. */
@NullMarked
package dev.rowan.cli;

import org.jspecify.annotations.NullMarked;
