package dev.rowan.packaging;

import java.nio.file.Path;
import java.time.Instant;

/**
 * The inputs of a package.
 *
 * @param tools the Go module of the image's programs
 * @param bom the list of the server's libraries, CycloneDX in JSON
 * @param time the modification time of all files in the package
 * @param machine the architecture that the package is for
 * @param downloads gets files that the build machine lacks
 */
record Inputs(
    Path tools, Path bom, String version, Instant time, Machine machine, Downloads downloads) {}
