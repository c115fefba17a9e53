package dev.rowan.packaging;

import java.nio.file.Path;
import java.time.Instant;

/**
 * The inputs for building a package.
 *
 * @param tools the Go module from which the image's binaries are built
 * @param bom the list of the server's libraries, in CycloneDX JSON format
 * @param time the modification time of all files in the package
 * @param machine the target architecture
 * @param repository the local Maven repository
 * @param downloads fetches the files that aren't available on the build host
 */
record Inputs(
    Path tools,
    Path bom,
    String version,
    Instant time,
    Architecture machine,
    Path repository,
    Downloads downloads) {}
