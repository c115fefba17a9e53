package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Go module that a binary depends on, or Go's standard library.
 *
 * @param directory the module's directory, which contains its licence
 */
record GoModule(String path, String version, Path directory) {
  private static final String FORMAT =
      "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}";

  /**
   * Lists the modules that are linked into the given binaries.
   *
   * @param directory the directory of the module from which the binaries are built
   * @param environment the environment variables of the build
   */
  static List<GoModule> of(Path directory, Map<String, String> environment, List<String> programs)
      throws IOException, InterruptedException {
    List<GoModule> modules = new ArrayList<>();
    List<String> list = new ArrayList<>(List.of("list", "-deps", "-f", FORMAT));
    list.addAll(programs);
    String listed = go(directory, environment, list.toArray(String[]::new));
    for (String module : listed.lines().filter(line -> !line.isBlank()).distinct().toList()) {
      String[] parts = module.split(" ", 3);
      modules.add(new GoModule(parts[0], parts[1], Path.of(parts[2])));
    }
    String version = go(directory, environment, "env", "GOVERSION").strip().replaceFirst("^go", "");
    Path root = Path.of(go(directory, environment, "env", "GOROOT").strip());
    modules.add(new GoModule("std", version, root));
    return modules;
  }

  private static String go(Path directory, Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("go"));
    command.addAll(List.of(arguments));
    return Command.run(directory, environment, command);
  }

  /** Returns the module's licence file. */
  Path license() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("LICENSE"))
          .min(Comparator.naturalOrder())
          .orElseThrow(() -> new IOException(path + " has no licence in " + directory));
    }
  }

  /**
   * Returns the module's NOTICE file, or null if there is none. The Apache License requires
   * redistributing this file.
   */
  @Nullable Path notice() {
    Path notice = directory.resolve("NOTICE");
    return Files.exists(notice) ? notice : null;
  }

  Sbom.Component component() throws IOException {
    return new Sbom.Component(
        "library",
        path,
        version,
        licenseExpression(Files.readString(license())),
        "pkg:golang/" + path + "@" + version);
  }

  private String licenseExpression(String text) throws IOException {
    List<String> found = new ArrayList<>();
    if (text.contains("Apache License")) {
      found.add("Apache-2.0");
    }
    if (text.contains("Redistribution and use in source and binary forms")) {
      found.add(text.contains("Neither the name") ? "BSD-3-Clause" : "BSD-2-Clause");
    }
    if (text.contains("Permission is hereby granted, free of charge")) {
      found.add("MIT");
    }
    if (found.isEmpty()) {
      throw new IOException("the licence of " + path + " is not recognized; review it manually");
    }
    return String.join(" AND ", found);
  }
}
