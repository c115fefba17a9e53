package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.cli.Main;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.sqlite.MemberFile;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that read the file of a stopped quorum member. */
class StoppedMemberTest {
  private static final ByteString NOTE = ByteString.copyFromUtf8("note");
  private static final Instant NOON = Instant.parse("2025-06-01T12:00:00Z");

  @TempDir Path directory;

  private MemberFile open() throws LogException {
    return MemberFile.open(directory.resolve("rowan.db"), 7);
  }

  /**
   * Sets the greeting to "hello" at noon and to "bye" a minute later, and then compacts away the
   * first value.
   */
  @BeforeEach
  void fill() throws Exception {
    try (MemberFile file = open()) {
      file.keepHistory(List.of());
      Batches batches = new Batches(file.log().head());
      LogRow hello = batches.put("greeting", "hello");
      file.append(batches.at(NOON, hello), NOTE);
      file.append(batches.at(NOON.plusSeconds(60), batches.put("greeting", "bye")), NOTE);
      file.append(batches.compact(3), NOTE);
      file.move(new long[] {hello.id()}, new long[] {3});
    }
  }

  /** Runs a command and returns all of its output. */
  private static String run(String... args) {
    var printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    int _ = Main.run(List.of(args), Map.of(), out, out);
    return printed.toString(StandardCharsets.UTF_8);
  }

  private String url(String file) {
    return "sqlite://" + directory.resolve(file);
  }

  @Test
  void pointInTimeCopyContainsOldValue() {
    String copied = run("copy", url("rowan.db"), url("copy.db"), "--at=2025-06-01T12:00:30Z");

    assertThat(copied).contains("copied");
    assertThat(run("show", "greeting", "--endpoint=" + url("copy.db"))).isEqualTo("hello\n");
  }

  @Test
  void exportAtEarlierRevisionContainsOldValue() {
    String file = directory.resolve("backup.db").toString();

    assertThat(run("export", file, "--at=2", "--data-dir=" + directory)).startsWith("exported");

    assertThat(run("restore", file, "--bump-revision=0", "--endpoint=" + url("copy.db")))
        .contains("restored");
    assertThat(run("show", "greeting", "--endpoint=" + url("copy.db"))).isEqualTo("hello\n");
  }

  @Test
  void historyCommandShowsCompactedChanges() {
    assertThat(run("history", "greeting", "--data-dir=" + directory))
        .contains("2025-06-01T12:00:00Z  revision 2  created, 5 bytes");
  }

  @Test
  void pointInTimeAfterLastStoredChangeIsRejected() {
    String end =
        "ends at revision 3 (2025-06-01T12:01:00Z), and other members may have later revisions";

    assertThat(run("copy", url("rowan.db"), url("copy.db"), "--at=4")).contains(end);
    assertThat(run("copy", url("rowan.db"), url("copy.db"), "--at=1h")).contains(end);
    assertThat(run("deleted", "--since=1h", "--data-dir=" + directory)).contains(end);
    assertThat(run("copy", url("rowan.db"), url("copy.db")))
        .contains("or name an earlier point in time with --at");
  }

  @Test
  void commandsRejectFileOfRunningMember() throws Exception {
    try (MemberFile _ = open()) {
      assertThat(run("copy", url("rowan.db"), url("copy.db"), "--at=2")).contains("is in use by");
      assertThat(run("history", "greeting", "--data-dir=" + directory)).contains("is in use by");
    }
  }
}
