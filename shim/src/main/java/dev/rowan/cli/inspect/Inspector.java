package dev.rowan.cli.inspect;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.ValueForm;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the commands {@code history}, {@code show} and {@code deleted}. */
public final class Inspector {
  private static final String COMMENT = "# ";

  private Inspector() {}

  /**
   * Prints the results of an inspection.
   *
   * @param out receives the output in parts
   * @param redirected whether the output goes to a file or a program. A single value then keeps its
   *     line endings
   * @param notes receives notes for the user. They stay visible if the output goes to another
   *     program
   * @throws CommandException if the store can't be read, or nothing is found; the message says why
   */
  public static void run(
      Inspection asked, Consumer<String> out, boolean redirected, Consumer<String> notes)
      throws CommandException {
    boolean deleted = asked.question() instanceof Inspection.Question.Deleted;
    List<KeyNames.Keys> searched = new ArrayList<>();
    CommandException denied = null;
    try (HistorySource source = HistorySource.open(asked.store())) {
      Inspection known = asked;
      for (KeyNames.Keys keys : KeyNames.of(asked.keys(), deleted)) {
        try {
          HistoryPages pages = new HistoryPages(source, known, keys).clampedToHistory(notes);
          known = pages.asked();
          if (print(pages, out, redirected, notes)) {
            return;
          }
          searched.add(keys);
        } catch (CommandException e) {
          if (Status.fromThrowable(e).getCode() != Status.Code.PERMISSION_DENIED) {
            throw e;
          }
          denied = e; // the user may mean, and may read, the next keys
        }
      }
    }
    throw denied != null && searched.isEmpty() ? denied : nothing(asked, searched);
  }

  /** Prints the results for these keys. Returns false if there are none. */
  private static boolean print(
      HistoryPages pages, Consumer<String> out, boolean redirected, Consumer<String> notes)
      throws CommandException {
    return pages.asked().output() == Inspection.Output.MANIFEST
        ? printManifests(pages, out, notes)
        : printRows(pages, out, redirected);
  }

  /**
   * Prints manifests. Repeats their comments as notes, because they name omitted and hidden data.
   */
  private static boolean printManifests(
      HistoryPages pages, Consumer<String> out, Consumer<String> notes) throws CommandException {
    boolean[] found = {false};
    Map<String, Integer> comments = new LinkedHashMap<>();
    pages.manifests(yaml -> {
      found[0] = true;
      out.accept(yaml);
      yaml.lines()
          .filter(line -> line.startsWith(COMMENT))
          .map(line -> VisibleText.of(line.substring(COMMENT.length())))
          .forEach(text -> comments.merge(text, 1, Integer::sum));
    });
    comments.forEach((text, times) -> notes.accept(times == 1 ? text : times + " times: " + text));
    return found[0];
  }

  private static boolean printRows(HistoryPages pages, Consumer<String> out, boolean redirected)
      throws CommandException {
    Printing printing = new Printing(pages, out, redirected);
    pages.forEach(printing.form(), printing);
    return printing.end();
  }

  /** Begins the output with the first row, so that other keys can be tried if there is none. */
  private static final class Printing implements Consumer<HistoryRow> {
    private final HistoryPages pages;
    private final Consumer<String> out;
    private final boolean redirected;
    private @Nullable RowPrinter printer;

    Printing(HistoryPages pages, Consumer<String> out, boolean redirected) {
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
      Inspection asked = pages.asked();
      return asked.output() == Inspection.Output.TEXT
          && switch (asked.question()) {
            case Inspection.Question.Deleted _ -> true;
            case Inspection.Question.History _ -> !pages.keys().single();
            case Inspection.Question.State _ -> false;
          };
    }

    ValueForm form() {
      return table() ? ValueForm.NONE : ValueForm.TEXT;
    }

    private RowPrinter begin() {
      boolean state = pages.asked().question() instanceof Inspection.Question.State;
      boolean alone = state && pages.keys().single();
      RowPrinter documents = new RowPrinter.Documents(out, !alone, alone && redirected);
      return switch (pages.asked().output()) {
        case JSON -> new RowPrinter.JsonLines(out);
        case MANIFEST -> throw new IllegalStateException("manifests have no rows");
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

  private static CommandException nothing(Inspection asked, List<KeyNames.Keys> meant) {
    String names = String.join(" or ", meant.stream().map(KeyNames.Keys::name).toList());
    return new CommandException(
        switch (asked.question()) {
          case Inspection.Question.History _ -> "no change of " + names + " is known";
          case Inspection.Question.State _ ->
              names + " did not exist then; rowan history shows when it did";
          case Inspection.Question.Deleted _ ->
              asked.output() == Inspection.Output.MANIFEST
                  ? "no deleted object of " + names + " is missing now"
                  : "no such deletion of " + names + " is known";
        });
  }
}
