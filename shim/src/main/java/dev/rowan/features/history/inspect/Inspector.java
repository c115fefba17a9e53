package dev.rowan.features.history.inspect;

import dev.rowan.base.command.CommandException;
import dev.rowan.features.history.kubernetes.NamespaceTermination;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.ValueForm;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the commands {@code history}, {@code show} and {@code deleted}. */
public final class Inspector {

  private Inspector() {}

  /**
   * Runs a history query and prints the results.
   *
   * @param out receives the output in chunks
   * @param redirected whether the output goes to a file or a pipe, in which case a single value
   *     keeps its line endings
   * @param notes receives notes for the user, which remain visible when the output is piped to
   *     another program
   * @throws CommandException if the store can't be read or nothing is found; the message explains
   *     why
   */
  public static void run(
      Inspection inspection, Consumer<String> out, boolean redirected, Consumer<String> notes)
      throws CommandException {
    try (HistorySource source = HistorySource.open(inspection.store())) {
      DeletedNamespace deleted = deletedNamespace(source, inspection);
      boolean terminating =
          deleted != null
              && !deleted.ended()
              && inspection.query() instanceof Inspection.Query.Deleted
              && noteBlockers(source, inspection, notes);
      KeySearch search = new KeySearch(source, inspection.names());
      NextCommands next = new NextCommands(inspection);
      Inspection[] known = {inspection};
      Set<String> noted = new HashSet<>();
      boolean found =
          search.find(
              inspection.query() instanceof Inspection.Query.Deleted,
              keys -> {
                HistoryPages pages =
                    new HistoryPages(source, known[0], keys)
                        .clampedToHistory(inspection.output().isForKubectl(), notes);
                pages.gapNotes().stream().filter(noted::add).forEach(notes);
                known[0] = pages.inspection();
                return inspection.output().isForKubectl()
                    ? printManifests(pages, next, out, notes)
                    : printRows(pages, out, redirected);
              });
      if (deleted != null) {
        noteDeletionStart(deleted, inspection, notes);
      }
      if (inspection.output() == Inspection.Output.MANIFEST && !terminating) {
        next.print(deleted, notes);
      }
      if (!found) {
        String names = search.searched();
        throw search.notFoundError(
            notFoundMessage(inspection, names), "no changes were found for " + names);
      }
    }
  }

  /** Prints the manifests, followed by their summary. Returns false if there are none. */
  private static boolean printManifests(
      HistoryPages pages, NextCommands next, Consumer<String> out, Consumer<String> notes)
      throws CommandException {
    ManifestReport report = new ManifestReport();
    pages.manifests(part -> {
      out.accept(part.getYaml());
      report.add(part);
      part.getEntriesList().forEach(next::add);
    });
    report.print(notes);
    return report.hasText();
  }

  private static @Nullable DeletedNamespace deletedNamespace(
      HistorySource source, Inspection inspection) throws CommandException {
    return switch (inspection.query()) {
      case Inspection.Query.State(Moment at) ->
          DeletedNamespace.find(source, inspection.names(), at);
      case Inspection.Query.Deleted(Moment _, Moment until) ->
          inspection.output() == Inspection.Output.OWNERSHIP
              ? null
              : DeletedNamespace.find(source, inspection.names(), until);
      case Inspection.Query.History _ -> null;
    };
  }

  /**
   * Reports the last revision before the namespace's deletion started. At later revisions, most of
   * the namespace's objects are already missing.
   */
  private static void noteDeletionStart(
      DeletedNamespace deleted, Inspection inspection, Consumer<String> notes) {
    String name = "namespace " + VisibleText.of(inspection.names().namespace());
    if (inspection.query() instanceof Inspection.Query.Deleted) {
      notes.accept(
          "the deletion of %s started after revision %s".formatted(name, deleted.before()));
    } else if (deleted.current()) {
      notes.accept(
          ("the deletion of %s had already started by then. --at %s shows it just before "
                  + "the deletion")
              .formatted(name, deleted.before()));
    }
  }

  /** Reports why a namespace is stuck in Terminating. Returns whether it is still terminating. */
  private static boolean noteBlockers(
      HistorySource source, Inspection inspection, Consumer<String> notes) throws CommandException {
    Moment now = Moment.getDefaultInstance();
    DeletedNamespace deleted = DeletedNamespace.find(source, inspection.names(), now);
    if (deleted == null || deleted.ended()) {
      return false;
    }
    notes.accept(
        ("namespace %s is still terminating. Until it has been removed, Kubernetes refuses"
                + " new objects in it, and the manifests omit the objects that still exist")
            .formatted(VisibleText.of(inspection.names().namespace())));
    NamespaceTermination termination = new NamespaceTermination();
    var left =
        new Inspection(
            inspection.store(),
            new Inspection.Query.State(now),
            inspection.names(),
            Inspection.Output.YAML,
            false);
    try {
      new HistoryPages(source, left, KeyNames.Keys.of(inspection.names().etcdPrefix(), true))
          .forEach(ValueForm.TEXT, row -> termination.add(row.getText()));
    } catch (CommandException e) {
      notes.accept("Rowan cannot determine what is blocking it: " + e.getMessage());
    }
    if (!termination.reasons().isEmpty()) {
      notes.accept("it is blocked by:" + VisibleText.list(termination.reasons()));
    }
    if (!termination.commands().isEmpty()) {
      notes.accept(
          "run any command that patches a volume (pv) now, to keep its disk. If the "
              + "controllers no longer exist, the other commands skip their clean-up. Then wait"
              + " until the namespace has been removed, and start over:"
              + VisibleText.list(termination.commands()));
    }
    return true;
  }

  private static boolean printRows(HistoryPages pages, Consumer<String> out, boolean redirected)
      throws CommandException {
    LazyPrinter printing = new LazyPrinter(pages, out, redirected);
    pages.forEach(printing.form(), printing);
    return printing.end();
  }

  /**
   * Delays all output until the first row arrives, so that other candidate keys can be tried if the
   * result is empty.
   */
  private static final class LazyPrinter implements HistoryPages.Visitor {
    private final HistoryPages pages;
    private final Consumer<String> out;
    private final boolean redirected;
    private @Nullable RowPrinter printer;

    LazyPrinter(HistoryPages pages, Consumer<String> out, boolean redirected) {
      this.pages = pages;
      this.out = out;
      this.redirected = redirected;
    }

    @Override
    public void accept(HistoryRow row) {
      RowPrinter begun = printer == null ? begin() : printer;
      printer = begun;
      begun.print(row);
    }

    private boolean table() {
      Inspection inspection = pages.inspection();
      return inspection.output() == Inspection.Output.TEXT
          && switch (inspection.query()) {
            case Inspection.Query.Deleted _ -> true;
            case Inspection.Query.History _ -> !pages.keys().single();
            case Inspection.Query.State _ -> false;
          };
    }

    ValueForm form() {
      return table() ? ValueForm.NONE : ValueForm.TEXT;
    }

    private RowPrinter begin() {
      boolean state = pages.inspection().query() instanceof Inspection.Query.State;
      boolean alone = state && pages.keys().single();
      RowPrinter documents = new RowPrinter.Documents(out, !alone, alone && redirected);
      return switch (pages.inspection().output()) {
        case JSON -> new RowPrinter.JsonLines(out);
        case MANIFEST, OWNERSHIP -> throw new IllegalStateException("manifests have no rows");
        case YAML -> documents;
        case TEXT ->
            table() ? RowPrinter.Table.of(out) : state ? documents : new RowPrinter.Changes(out);
      };
    }

    boolean end() {
      RowPrinter begun = printer;
      if (begun == null) {
        return false;
      }
      begun.end();
      return true;
    }
  }

  private static String notFoundMessage(Inspection inspection, String names) {
    return switch (inspection.query()) {
      case Inspection.Query.History _ -> "no change of " + names + " is known";
      case Inspection.Query.State _ ->
          names
              + (inspection.output().isForKubectl()
                  ? " had no object that needs a manifest at that time"
                  : " did not exist at that time; rowan history shows when it did");
      case Inspection.Query.Deleted _ ->
          switch (inspection.output()) {
            case MANIFEST -> "no deleted object of " + names + " is still missing";
            case OWNERSHIP ->
                "no recreated object of " + names + " is missing its owners or field managers";
            case TEXT, YAML, JSON -> "no matching deletion of " + names + " was found";
          };
    };
  }
}
