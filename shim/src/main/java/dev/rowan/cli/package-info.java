/**
 * The entry point of the process: command-line parsing, subcommands, signal handling and heap
 * management.
 */
@NullMarked
package dev.rowan.cli;

import org.jspecify.annotations.NullMarked;
