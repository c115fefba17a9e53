package dev.rowan.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The container image. It contains a distribution in /opt/rowan, the C library, etcdctl, etcdutl
 * and one static binary. That binary starts the server when it is invoked as /bin/rowan, /bin/etcd
 * or /bin/kine. It also provides /bin/sh and the few commands that scripts need.
 *
 * @param work a directory for temporary files
 */
record Image(Distribution distribution, Path work) {
  private static final String HOME = "opt/rowan";

  /** The user id that distroless images conventionally run as. */
  private static final int USER = 65532;

  /** The names, other than sh, under which the static binary can be invoked. */
  private static final List<String> PROGRAMS =
      List.of(
          "rowan", "etcd", "kine", "cat", "chmod", "cp", "find", "ls", "mkdir", "mv", "rm",
          "touch");

  /**
   * etcd's command-line tools, which are included because health checks written for etcd's image
   * call them.
   */
  private static final List<String> ETCD_TOOLS = List.of("etcdctl", "etcdutl");

  /** Builds the image and writes it to a file. */
  void build(Inputs inputs, Path target) throws IOException, InterruptedException {
    Files.createDirectories(work);
    OciLayout layout = new OciLayout(work, inputs.time());
    layout.layer(systemLayer(inputs));
    // The runtime has its own layer, because it changes only with the JDK.
    List<Entry> files = Entry.tree(distribution.directory(), HOME);
    layout.layer(files.stream().filter(Image::isRuntime).toList());
    layout.layer(files.stream().filter(entry -> !isRuntime(entry)).toList());
    layout.write(target, inputs.machine(), config(inputs), "rowan:" + inputs.version());
  }

  private static boolean isRuntime(Entry entry) {
    return entry.path().startsWith(HOME + "/runtime");
  }

  private List<Entry> systemLayer(Inputs inputs) throws IOException, InterruptedException {
    SystemLibraries libraries = SystemLibraries.of(inputs.machine(), inputs.downloads(), work);
    libraries.check(distribution.directory());
    List<Entry> entries = new ArrayList<>(libraries.entries());
    for (String directory : List.of("bin", "etc", "opt", "var", "var/lib")) {
      entries.add(Entry.Directory.of(directory));
    }
    entries.add(new Entry.Directory("tmp", 01777, Entry.ROOT));
    // The data directories must belong to the image's user, because a new volume inherits the owner
    // of its mount point.
    entries.add(Entry.Directory.of("bitnami"));
    for (String data : List.of("var/lib/rowan", "var/lib/etcd", "bitnami/etcd", "db")) {
      entries.add(new Entry.Directory(data, 0755, USER));
    }
    entries.add(
        new Entry.Text(
            "etc/passwd",
            Entry.FILE_MODE,
            """
            root:x:0:0:root:/:/bin/sh
            rowan:x:65532:65532:rowan:/var/lib/rowan:/bin/sh
            """));
    entries.add(new Entry.Text("etc/group", Entry.FILE_MODE, "root:x:0:\nrowan:x:65532:\n"));
    entries.add(new Entry.Text("etc/nsswitch.conf", Entry.FILE_MODE, "hosts: files dns\n"));
    entries.add(new Entry.File("bin/sh", Entry.EXECUTABLE_MODE, buildProgram(inputs, "sh", ".")));
    PROGRAMS.forEach(name -> entries.add(new Entry.Link("bin/" + name, "sh")));
    // etcd's image installs its binaries in this directory.
    for (String directory : List.of("usr", "usr/local", "usr/local/bin")) {
      entries.add(Entry.Directory.of(directory));
    }
    entries.add(new Entry.Link("usr/local/bin/etcd", "/bin/sh"));
    for (String name : ETCD_TOOLS) {
      Path program = buildProgram(inputs, name, goPackageOf(name));
      entries.add(new Entry.File("bin/" + name, Entry.EXECUTABLE_MODE, program));
      entries.add(new Entry.Link("usr/local/bin/" + name, "/bin/" + name));
    }
    entries.addAll(licenses(inputs, libraries));
    return entries;
  }

  /** Returns the Go package path of one of etcd's tools. */
  private static String goPackageOf(String tool) {
    return "go.etcd.io/etcd/" + tool + "/v3";
  }

  private static Map<String, String> goEnvironment(Inputs inputs) {
    return Map.of("CGO_ENABLED", "0", "GOOS", "linux", "GOARCH", inputs.machine().name);
  }

  /** Builds a Go binary and returns its path. */
  private Path buildProgram(Inputs inputs, String name, String goPackage)
      throws IOException, InterruptedException {
    Path program = work.resolve(name).toAbsolutePath();
    Command.run(
        inputs.tools(),
        goEnvironment(inputs),
        List.of(
            "go",
            "build",
            "-trimpath",
            "-buildvcs=false",
            // The tests build with the same flag, so that they share Go's build cache with this
            // build.
            "-gcflags=all=-dwarf=0",
            "-ldflags=-s -w -buildid=",
            "-o",
            program.toString(),
            goPackage));
    return program;
  }

  /**
   * Returns the archive entries for the licences and notices of the binaries' dependencies. Also
   * adds the whole image's SBOM, and leaves a copy next to the image.
   */
  private List<Entry> licenses(Inputs inputs, SystemLibraries libraries)
      throws IOException, InterruptedException {
    List<Entry> entries = new ArrayList<>();
    String directory = "licenses";
    entries.add(Entry.Directory.of(directory));
    entries.add(
        new Entry.Text(
            directory + "/README",
            Entry.FILE_MODE,
            """
            /opt/rowan: see LICENSE, licenses and sbom.json there, and runtime/legal.
            /bin: a binary built from packaging/tools in Rowan's sources, and etcd's unmodified
            etcdctl and etcdutl. All three are under the Apache License 2.0. The licences and
            notices of their Go libraries are in this directory. sbom.json lists all
            components of the image.
            /lib, /lib64, /usr/lib: the GNU C Library, LGPL 2.1 or later, unchanged from Debian's
            packages libc6 and libc-bin %s. Its sources are at https://packages.debian.org/source/%s/glibc.
            The LGPL's text is /opt/rowan/licenses/LGPL-2.1.txt.
            """
                .formatted(libraries.version(), DebianPackage.RELEASE)));
    List<Sbom.Component> components = new ArrayList<>(libraries.components());
    List<String> programs = new ArrayList<>(List.of("."));
    ETCD_TOOLS.forEach(name -> programs.add(goPackageOf(name)));
    for (GoModule module : GoModule.of(inputs.tools(), goEnvironment(inputs), programs)) {
      String name = directory + "/" + module.path().replace('/', '_');
      entries.add(new Entry.File(name, Entry.FILE_MODE, module.license()));
      Path notice = module.notice();
      if (notice != null) {
        entries.add(new Entry.File(name + ".NOTICE", Entry.FILE_MODE, notice));
      }
      components.add(module.component());
    }
    Path sbom =
        Files.writeString(Path.of(work + ".cdx.json"), Sbom.with(distribution.sbom(), components));
    entries.add(new Entry.File(directory + "/sbom.json", Entry.FILE_MODE, sbom));
    return entries;
  }

  private static Map<String, Object> config(Inputs inputs) {
    return Map.of(
        "User",
        USER + ":" + USER,
        "Env",
        List.of("PATH=/bin"),
        "Entrypoint",
        List.of("/bin/rowan"),
        "WorkingDir",
        "/var/lib/rowan",
        "ExposedPorts",
        Map.of("2379/tcp", Map.of(), "2380/tcp", Map.of()),
        "StopSignal",
        "SIGTERM",
        "Labels",
        Map.of(
            "org.opencontainers.image.title", "rowan",
            "org.opencontainers.image.description", "The etcd v3 API from rows in a SQL database",
            "org.opencontainers.image.version", inputs.version(),
            "org.opencontainers.image.licenses", "Apache-2.0"));
  }
}
