package dev.rowan.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import jdk.jfr.consumer.RecordingStream;

/** Records which files and directories this process syncs, using JDK Flight Recorder events. */
public final class Syncs implements AutoCloseable {
  private static final String SYNC = "jdk.FileForce";

  private final RecordingStream recording = new RecordingStream();
  private final List<Sync> syncs = new CopyOnWriteArrayList<>();

  private record Sync(Instant end, Path path) {}

  public Syncs() {
    recording.enable(SYNC).withThreshold(Duration.ZERO).withoutStackTrace();
    recording.onEvent(
        SYNC, event -> syncs.add(new Sync(event.getEndTime(), Path.of(event.getString("path")))));
    recording.startAsync();
  }

  /** Stops the recording, and returns the paths in the order in which they were synced. */
  public List<Path> paths() {
    recording.stop();
    return syncs.stream().sorted(Comparator.comparing(Sync::end)).map(Sync::path).toList();
  }

  @Override
  public void close() {
    recording.close();
  }
}
