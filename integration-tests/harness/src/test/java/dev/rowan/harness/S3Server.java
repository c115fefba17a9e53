package dev.rowan.harness;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An S3 server on the loopback address, provided by SeaweedFS from conda-forge. Its users are
 * {@link #ADMIN}, {@link #READER} and {@link #WRITER}, all of which have the secret key {@link
 * #SECRET}.
 *
 * @param port the HTTP port
 * @param tlsPort the HTTPS port
 */
public record S3Server(ServerProcess process, int port, int tlsPort) implements AutoCloseable {
  /** The name of the server's only bucket. */
  public static final String BUCKET = "backups";

  public static final String ADMIN = "admin";

  /** A user without permission to write objects. */
  public static final String READER = "reader";

  /** A user without permission to list objects. */
  public static final String WRITER = "writer";

  public static final String SECRET = "dummy-secret";

  private static final String VERSION = "4.18";

  /** Starts a server with the given certificate and key, and waits until it accepts requests. */
  public static S3Server start(Path certificate, Path key) throws IOException {
    Path directory = Directories.temporary();
    Path users = Files.writeString(directory.resolve("users.json"), users());
    int port = Ports.free();
    int tlsPort = Ports.free();
    List<String> command =
        new ArrayList<>(
            List.of(
                program().toString(),
                "server",
                "-dir=" + directory,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=100",
                "-volume.minFreeSpace=0",
                "-filer.localSocket=" + directory.resolve("filer"),
                "-s3",
                "-s3.config=" + users,
                "-s3.ip.bind=127.0.0.1",
                "-s3.localSocket=" + directory.resolve("s3"),
                "-s3.port=" + port,
                "-s3.port.https=" + tlsPort,
                "-s3.port.iceberg=0",
                "-s3.cert.file=" + certificate,
                "-s3.key.file=" + key));
    for (String name : List.of("master", "volume", "filer")) {
      command.add("-" + name + ".port=" + Ports.free());
    }
    for (String name : List.of("master", "volume", "filer", "s3")) {
      command.add("-" + name + ".port.grpc=" + Ports.free());
    }
    ServerProcess process =
        ServerProcess.start(
            command, Directories.createRetained("s3").resolve("log"), "at http port " + port);
    var server = new S3Server(process.awaitReady(), port, tlsPort);
    await().until(() -> !server.curl("", "--request", "PUT").failed());
    await().until(() -> !server.curl("/started", "--request", "PUT", "--data", "yes").failed());
    return server;
  }

  private static String users() {
    String user =
        """
        {"name": "%1$s", "credentials": [{"accessKey": "%1$s", "secretKey": "%2$s"}], "actions": [%3$s]}\
        """;
    return "{\"identities\": ["
        + String.join(
            ",",
            user.formatted(ADMIN, SECRET, "\"Admin\", \"Read\", \"Write\", \"List\""),
            user.formatted(READER, SECRET, "\"Read\", \"List\""),
            user.formatted(WRITER, SECRET, "\"Read\", \"Write\""))
        + "]}";
  }

  private static Path program() {
    return CondaPackages.bin("seaweedfs-" + VERSION, "seaweedfs=" + VERSION).resolve("weed");
  }

  /** Sends a request for a path within the bucket, as {@link #ADMIN}. */
  public Exec curl(String path, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "curl",
                "--silent",
                "--fail-with-body",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                ADMIN + ":" + SECRET,
                "--header",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                "http://127.0.0.1:" + port + "/" + BUCKET + path));
    command.addAll(List.of(arguments));
    return Exec.run(command.toArray(String[]::new));
  }

  @Override
  public void close() {
    process.close();
  }
}
