package dev.rowan.features.backup.archive;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Implements the commands {@code rowan backup list} and {@code rowan backup verify}. */
public final class ArchiveReport {

  private ArchiveReport() {}

  /** Lists the times and revisions that can be restored, without downloading any backup data. */
  public static String list(ArchiveConfig from) throws CommandException {
    try (Archive archive = from.openForCommand()) {
      StringBuilder text = new StringBuilder();
      text.append(line("GENERATION", "FROM", "TO", "REVISIONS", "SIZE", "KEY"));
      List<Generation> generations = finished(archive);
      for (Generation generation : generations) {
        generation.throwIfTemporarilyUnreadable();
        text.append(describe(generation, archive.points(generation)));
      }
      if (generations.stream().allMatch(each -> each.ready() == null)) {
        throw new CommandException(
            "nothing can be restored: " + generations.getLast().notReadyReason());
      }
      return text + archive.missingDataWarning();
    } catch (IOException e) {
      throw ArchiveRestore.failure(e);
    }
  }

  /** Returns the generations whose snapshot was completed, even if they have been damaged since. */
  private static List<Generation> finished(Archive archive) throws IOException, CommandException {
    List<Generation> finished = new ArrayList<>();
    List<Long> claims = archive.claims();
    List<Generation> all = archive.generations();
    for (Generation generation : all) {
      if (generation.complete()
          || !(generation.isLeftOver(claims, all) || archive.points(generation).isEmpty())) {
        finished.add(generation);
      }
    }
    if (finished.isEmpty()) {
      throw ArchiveRestore.empty(archive);
    }
    return finished;
  }

  private static String describe(Generation generation, List<RestorePoint> points) {
    Ready ready = generation.ready();
    if (ready == null) {
      return generation.notReadyReason() + "\n";
    }
    RestorePoint first = points.getFirst();
    if (first.bytes() == 0) {
      return first.name() + " is missing\n";
    }
    RestoreChain chain = new RestoreChain(points, points.getLast().revision());
    RestorePoint last = points.get(chain.contiguousCount() - 1);
    double bytes = points.stream().mapToLong(RestorePoint::bytes).sum();
    return line(
            generation.name(),
            first.timeText(),
            last.timeText(),
            first.revision() + "-" + last.revision(),
            String.format(Locale.ROOT, "%.1f MiB", bytes / (1 << 20)),
            ready.getKey().isEmpty() ? "none" : ready.getKey())
        + (chain.contiguousCount() < points.size() ? chain.missing() + "\n" : "");
  }

  private static String line(
      String generation, String from, String to, String revisions, String size, String key) {
    return String.format(
            Locale.ROOT,
            "%-23s  %-24s  %-24s  %-21s  %10s  %s",
            generation,
            from,
            to,
            revisions,
            size,
            key)
        + "\n";
  }

  /**
   * Downloads every generation and reads all of its rows.
   *
   * @throws CommandException if a generation can't be fully restored. The message contains the
   *     whole report
   */
  public static String verify(ArchiveConfig from, Progress progress) throws CommandException {
    try (Archive archive = from.openForCommand()) {
      List<Generation> generations = finished(archive);
      StringBuilder text = new StringBuilder();
      int failed = 0;
      int locked = 0;
      for (int i = 0; i < generations.size(); i++) {
        Generation generation = generations.get(i);
        text.append(generation.name()).append(": ");
        try {
          text.append(verify(archive, generation, progress.step(i, generations.size())));
        } catch (ArchiveException | BucketException e) {
          boolean expired =
              generation.complete() && !archive.generation(generation.name()).complete();
          text.append(expired ? "deleted during verification" : e.getMessage());
          if (!expired && generation.ready() != null && !archive.hasKey(generation)) {
            locked++;
          } else if (!expired) {
            failed++;
          }
        }
        text.append('\n');
      }
      if (failed > 0) {
        throw new CommandException(
            failed
                + " of "
                + generations.size()
                + " generations cannot be fully restored\n"
                + text.toString().strip());
      }
      if (locked > 0) {
        throw new CommandException(
            "%s of %s generations were not verified, because their key is missing\n%s"
                .formatted(locked, generations.size(), text.toString().strip()));
      }
      return text + archive.missingDataWarning();
    } catch (IOException e) {
      throw ArchiveRestore.failure(e);
    } catch (LogException e) {
      throw new IllegalStateException(
          "unexpected log failure: verification does not write to a log", e);
    }
  }

  private static String verify(Archive archive, Generation generation, Progress progress)
      throws IOException, LogException {
    if (generation.ready() == null) {
      throw new ArchiveException(generation.notReadyReason());
    }
    List<RestorePoint> points = archive.points(generation);
    RestoreChain chain = new RestoreChain(points, points.getLast().revision());
    try (var image =
        ArchiveImage.download(archive, chain, Endpoint.TEMPORARY, progress.firstHalf())) {
      image.rows(_ -> {}, progress.secondHalf());
    }
    return "ok from " + points.getFirst() + " to " + points.getLast();
  }
}
