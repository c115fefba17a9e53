package dev.rowan.server.start;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.server.start.StartFlags.Role;
import dev.rowan.server.start.StartPlan.Fill;
import dev.rowan.server.start.StartPlan.ImportKine;
import dev.rowan.server.start.StartPlan.Refuse;
import dev.rowan.server.start.StartPlan.ReplaceKineFile;
import dev.rowan.server.start.StartPlan.Serve;
import dev.rowan.server.start.StartPlan.StartEmpty;
import dev.rowan.server.start.Survey.ArchiveContent;
import dev.rowan.store.model.Origin;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Computes the startup plan for every mode and every combination of existing data, and checks each
 * plan against the invariants. {@link StartTableTest} checks the expected outcomes with real files.
 */
class PlannerTest {
  private static final long IMPORTED = 100;
  private static final Path DIRECTORY = Path.of("/data");
  private final LogException failure = new LogException.Corrupt("unreadable", null);

  private record Layout(Endpoint named, Endpoint kine, Endpoint displaced) {}

  private static final List<Layout> LAYOUTS =
      List.of(
          new Layout(sqlite("rowan.db"), sqlite("state.db"), sqlite("rowan.db.rowan")),
          new Layout(sqlite("state.db"), sqlite("state.db"), sqlite("state.db.rowan")),
          new Layout(postgres("kubernetes"), postgres("kubernetes"), postgres("rowan")));

  private enum Stored {
    NONE,
    UNREADABLE,
    OWN,
    OTHER,
    FROM_ETCD,
    FROM_KINE,
    JUST_FROM_KINE,
    MIRROR,
    SEEDED
  }

  private enum Data {
    NONE,
    UNREADABLE,
    UNUSED,
    OLDER,
    SAME,
    NEWER,
    RESTORED
  }

  private static Endpoint sqlite(String name) {
    return new Endpoint.Sqlite(DIRECTORY.resolve(name));
  }

  private static Endpoint postgres(String database) {
    return new Endpoint.Postgres("h", database, Map.of());
  }

  private @Nullable Finding store(Endpoint location, Stored kind) {
    Origin origin =
        switch (kind) {
          case FROM_ETCD -> new Origin(Origin.Program.ETCD, IMPORTED, IMPORTED, "/data");
          case FROM_KINE, JUST_FROM_KINE -> new Origin(Origin.Program.KINE, IMPORTED, IMPORTED, "");
          default -> null;
        };
    long position = kind == Stored.JUST_FROM_KINE || kind == Stored.SEEDED ? 2 : 9;
    var summary =
        new StoreSummary(
            position,
            500,
            IMPORTED,
            kind.name().hashCode(),
            1,
            ByteString.EMPTY,
            kind == Stored.SEEDED,
            List.of());
    return switch (kind) {
      case NONE -> null;
      case UNREADABLE -> new Unreadable(location, failure);
      default -> new RowanStore(location, summary, origin, kind != Stored.MIRROR);
    };
  }

  private static long newestPut(Data kind) {
    return switch (kind) {
      case NONE, UNUSED -> 0;
      case UNREADABLE -> Foreign.UNKNOWN;
      case OLDER -> IMPORTED - 1;
      case SAME, RESTORED -> IMPORTED;
      case NEWER -> IMPORTED + 1;
    };
  }

  private Survey survey(
      Layout layout, Stored named, Stored displaced, Data etcd, Data kine, int bits) {
    boolean file = layout.named instanceof Endpoint.Sqlite;
    List<Finding> neighbours = new ArrayList<>();
    EtcdData etcdData = null;
    if (file && etcd != Data.NONE) {
      RestoredEtcd restored =
          etcd == Data.RESTORED ? new RestoredEtcd(DIRECTORY, 1, List.of()) : null;
      etcdData = new EtcdData(DIRECTORY, newestPut(etcd), newestPut(etcd), restored, false);
      neighbours.add(etcdData);
    }
    KineData kineData = null;
    if (kine == Data.UNREADABLE) {
      neighbours.add(new Unreadable(layout.kine, failure));
    } else if (kine != Data.NONE) {
      kineData = new KineData(layout.kine, Math.max(2, newestPut(kine)), newestPut(kine));
      neighbours.add(kineData);
    }
    Foreign source =
        switch (displaced == Stored.NONE ? named : displaced) {
          case FROM_ETCD -> etcdData;
          case FROM_KINE, JUST_FROM_KINE -> kineData;
          default -> null;
        };
    return new Survey(
        layout.named,
        layout.kine,
        store(layout.named, named),
        store(layout.displaced, displaced),
        neighbours,
        source,
        file && (bits & 1) != 0,
        false,
        file && (bits & 2) != 0 ? Map.of() : null,
        (bits & 4) != 0 ? new LastServed(new Head(9, 9, -1, 9, 9), 1, true, 1, 0, false) : null,
        List.of(ArchiveContent.values()).get(bits >> 4),
        (bits & 8) != 0 ? failure : null);
  }

  /** Returns the combinations of flags that the command line accepts. */
  static Stream<StartFlags> modes() {
    return Stream.of(Role.values())
        .flatMap(role ->
            IntStream.range(0, 32)
                .mapToObj(bits ->
                    new StartFlags(
                        role,
                        (bits & 1) != 0,
                        (bits & 2) != 0,
                        (bits & 4) != 0,
                        (bits & 8) != 0,
                        (bits & 16) != 0)))
        .filter(flags -> flags.backsUp() || !flags.restoreIfEmpty())
        .filter(flags -> !(flags.isMember() && flags.replacesKine()))
        .filter(flags -> flags.role() == Role.SERVER || !flags.restoreIfEmpty());
  }

  @ParameterizedTest
  @MethodSource("modes")
  void everyPlanSatisfiesTheInvariants(StartFlags flags) {
    List<Stored> stores = List.of(Stored.values());
    List<Data> data = List.of(Data.values());
    int planned = 0;
    for (Layout layout : LAYOUTS) {
      for (List<Stored> stored : Lists.cartesianProduct(stores, stores)) {
        for (List<Data> others : Lists.cartesianProduct(data, data)) {
          for (int bits = 0; bits < 16 * ArchiveContent.values().length; bits++) {
            Survey survey =
                survey(layout, stored.get(0), stored.get(1), others.get(0), others.get(1), bits);
            if (isPossible(survey, flags)) {
              StartPlan plan = Planner.plan(survey, flags);
              String broken = brokenRule(survey, flags, plan);
              if (broken != null) {
                throw new AssertionError("%s: %s for %s".formatted(broken, plan, survey));
              }
              planned++;
            }
          }
        }
      }
    }
    assertThat(planned).isGreaterThan(50_000);
  }

  private static boolean isPossible(Survey survey, StartFlags flags) {
    boolean server = survey.endpoint() instanceof Endpoint.Server;
    return (flags.isMember() ? !server : !survey.memberDirectory())
        && (!server || flags.replacesKine() || survey.displaced() == null);
  }

  private static @Nullable String brokenRule(Survey survey, StartFlags flags, StartPlan plan) {
    boolean begins = plan instanceof StartEmpty || plan.equals(new StartPlan.ReplaceKineFile(null));
    boolean mayBeLost =
        survey.lastServed() != null
            || (flags.backsUp() && survey.archive() != ArchiveContent.EMPTY);
    if (begins && mayBeLost && !flags.beginEmpty()) {
      // A member first asks the others, and runs this check only if it would create the quorum.
      if (!flags.isMember()
          || (survey.kineInFile() == null && Planner.obstacleToNewStore(survey, flags) == null)) {
        return "an empty store replaces one that may have been lost";
      }
    }
    List<RowanStore> stores =
        Stream.of(survey.displaced(), survey.named())
            .flatMap(found -> found instanceof RowanStore store ? Stream.of(store) : Stream.empty())
            .toList();
    if (stores.size() == 2 && !stores.getFirst().isCopyOf(stores.getLast())) {
      return plan instanceof Refuse ? null : "two different stores are refused";
    }
    return switch (plan) {
      case Refuse _ ->
          isPlain(survey, flags) && (!mayBeLost || survey.named() != null)
              ? "a start without other data is not refused"
              : null;
      case StartPlan.InspectArchive _ ->
          survey.archive() == ArchiveContent.UNKNOWN && stores.isEmpty()
              ? null
              : "only a server without a store waits for its archive, and only once";
      case StartEmpty _ -> hidesData(survey, flags);
      case ReplaceKineFile(RowanStore store) ->
          store == null ? hidesData(survey, flags) : outdated(survey, flags, store);
      case Serve serve ->
          stores.stream()
              .filter(store -> store.location().equals(serve.store()))
              .map(store -> outdated(survey, flags, store))
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      case Fill fill -> overwrites(survey, fill, stores);
    };
  }

  private static boolean isPlain(Survey survey, StartFlags flags) {
    return survey.neighbours().isEmpty()
        && survey.displaced() == null
        && (!(survey.named() instanceof RowanStore store)
            || ((store.owner() || flags.role() == Role.MIRROR)
                && (flags.isMember() || !store.summary().memberFile())));
  }

  private static @Nullable String hidesData(Survey survey, StartFlags flags) {
    if (survey.named() != null || (flags.replacesKine() && survey.displaced() != null)) {
      return "no flag hides the store that the endpoint leads to";
    }
    boolean asked = flags.beginEmpty() || flags.role() == Role.JOINING_MEMBER;
    if (!asked && (survey.displaced() != null || !survey.neighbours().isEmpty())) {
      return "no store starts empty next to other data";
    }
    return flags.role() == Role.MIRROR
            || (flags.restoreIfEmpty() && survey.archive() == ArchiveContent.UNKNOWN)
        ? "no store starts empty before its source or archive was asked"
        : null;
  }

  private static @Nullable String outdated(Survey survey, StartFlags flags, RowanStore store) {
    if (!store.owner() && flags.role() != Role.MIRROR) {
      return "a mirror is served only with --follow";
    }
    if (store.summary().memberFile() && !flags.isMember()) {
      return "a member's first state is served only by a member";
    }
    if (flags.ignoreNewerSource()) {
      return null;
    }
    Foreign source = (Foreign) survey.source();
    if (source != null && source.newestPut() > IMPORTED) {
      return "a store is not served once its source has newer data";
    }
    boolean ownSource = store.location() instanceof Endpoint.Sqlite && !flags.isMember();
    if (source != null && ownSource && source.newestPut() == IMPORTED - 1) {
      return "a restore of the source is not ignored";
    }
    KineData kine = survey.kineAt(survey.kineEndpoint());
    boolean unrelated = kine != null && kine.hasClientData() && !kine.equals(source);
    boolean compared = !flags.beginEmpty() && flags.role() != Role.MIRROR;
    if (unrelated && compared && flags.replacesKine()) {
      return "in place of kine, a store is not served next to unrelated data of kine";
    }
    return compared
            && survey.lastNeighbours() != null
            && survey.adjacent().stream().anyMatch(data -> !data.equals(source))
        ? "a store is not served once other data has appeared in its directory"
        : null;
  }

  private static @Nullable String overwrites(Survey survey, Fill fill, List<RowanStore> stores) {
    if (survey.kineInFile() != null && fill.target().equals(survey.endpoint())) {
      return "kine's file is never filled";
    }
    return stores.stream()
            .filter(store -> store.location().equals(fill.target()))
            .anyMatch(store ->
                store.wasServed() || store.origin() == null || !(fill instanceof ImportKine))
        ? "only an import that was never served is repeated"
        : null;
  }
}
