/** Reads flags, environment variables and the configuration file. */
@NullMarked
package dev.rowan.server.config;

import org.jspecify.annotations.NullMarked;
