package dev.rowan;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.rowan.cli.CollectionTrigger;
import dev.rowan.cli.Main;
import dev.rowan.cli.Systemd;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.LogUpkeep;
import dev.rowan.embed.server.ServerThread;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.net.tls.TlsContexts;
import dev.rowan.raft.member.RaftMembers;
import dev.rowan.server.Server;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.commit.ReadGate;
import dev.rowan.store.history.HistoryImage;
import dev.rowan.store.history.HistoryManifests;
import dev.rowan.store.history.HistoryStore;
import dev.rowan.store.history.ManifestFile;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.telemetry.logging.Logging;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the code may know, where it may wait, and how it is named and cut. */
class ArchitectureTest {
  private static final JavaClasses ROWAN =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("-tests.jar"))
          .withImportOption(location -> !location.contains("/dev/rowan/proto/"))
          .importPackages("dev.rowan");

  private static final DescribedPredicate<JavaClass> OURS = resideInAPackage("dev.rowan..");
  private static final DescribedPredicate<JavaClass> OF_DIALECTS =
      resideInAnyPackage("dev.rowan.dialects..", "dev.rowan.migrations..");
  private static final DescribedPredicate<JavaClass> OF_SUPPORT =
      resideInAnyPackage("dev.rowan.pem", "dev.rowan.support");
  private static final DescribedPredicate<JavaClass> OF_RAFT = resideInAPackage("dev.rowan.raft..");
  private static final DescribedPredicate<JavaClass> GENERATED =
      resideInAPackage("dev.rowan.proto..");

  /** It trains the class cache and isn't part of a server. */
  private static final DescribedPredicate<JavaClass> OF_WARMUP =
      resideInAPackage("dev.rowan.cli.warmup");

  private static final List<String> SHAPELESS =
      List.of("Impl", "Manager", "Helper", "Helpers", "Util", "Utils");

  @Test
  void noPackagesDependOnEachOther() {
    slices()
        .matching("dev.rowan.(**)")
        .should()
        .beFreeOfCycles()
        .check(ROWAN.that(not(resideInAPackage("dev.rowan.migrations.."))));
  }

  /** Of two groups, the one that docs/dev/ARCHITECTURE.md lists first may use the other. */
  @Test
  void eachGroupUsesOnlyThoseBelowIt() throws IOException {
    List<String> groups = listed("Groups");
    try (Stream<Path> folders = Files.list(Sources.ROOT.resolve("shim/src/main/java/dev/rowan"))) {
      assertThat(folders.map(folder -> String.valueOf(folder.getFileName())))
          .containsExactlyInAnyOrderElementsOf(groups);
    }

    assertOrder(groups.stream().map(group -> "dev.rowan." + group + "..").toList());
  }

  @Test
  void eachPackageOfTheStoreUsesOnlyThoseBelowIt() throws IOException {
    List<String> order = listed("The store").stream().map(name -> "dev.rowan." + name).toList();
    assertThat(
            ROWAN.that(resideInAPackage("dev.rowan.store..")).stream()
                .map(JavaClass::getPackageName)
                .distinct())
        .containsExactlyInAnyOrderElementsOf(order);

    assertOrder(order);
  }

  /** Commands also read the history of a log that no store has opened. */
  @Test
  void theStoreKeepsItsPartsToItself() {
    var exported =
        resideInAnyPackage(
                "dev.rowan.store",
                "dev.rowan.store.request",
                "dev.rowan.store.model",
                "dev.rowan.store.host")
            .or(
                belongToAnyOf(
                    HistoryStore.class,
                    HistoryImage.class,
                    HistoryManifests.class,
                    ManifestFile.class));
    var inner = resideInAPackage("dev.rowan.store..").and(not(exported));
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.rowan.store..")
        .should()
        .dependOnClassesThat(inner)
        .orShould()
        .callMethodWhere(
            describe("a part is returned", call -> inner.test(call.getTarget().getRawReturnType())))
        .check(ROWAN);
  }

  @Test
  void onlyTheServerChoosesTheMode() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.rowan.cli..")
        .and()
        .resideOutsideOfPackage("dev.rowan.server.config")
        .and(not(belongToAnyOf(Server.class)))
        .should()
        .callMethod(ServerConfig.class, "quorum")
        .check(ROWAN);
  }

  @Test
  void theStoreKnowsNoPortFlagOrQuorum() {
    noClasses()
        .that()
        .resideInAPackage("dev.rowan.store..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.rowan.net..",
            "dev.rowan.server..",
            "dev.rowan.quorum..",
            "dev.rowan.raft..",
            "io.netty..")
        .check(ROWAN);
  }

  /** A program that embeds Rowan keeps its process. */
  @Test
  void onlyTheCommandLineEndsTheProcessOrConfiguresLogging() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "dev.rowan.cli..", "dev.rowan.telemetry.logging", "dev.rowan.packaging")
        .should()
        .callMethodWhere(
            describe(
                "the process is changed",
                call ->
                    call.getTargetOwner().isEquivalentTo(Logging.class)
                        || call.getTarget()
                            .getFullName()
                            .matches(
                                "java.lang.(System|Runtime).(exit|halt|gc|addShutdownHook)\\(.*")))
        .check(ROWAN);
  }

  private static List<String> listed(String heading) throws IOException {
    return Documents.table(Documents.ARCHITECTURE, heading).stream()
        .map(row -> Documents.plain(row.getFirst()))
        .toList();
  }

  private static void assertOrder(List<String> order) {
    for (int i = 1; i < order.size(); i++) {
      noClasses()
          .that()
          .resideInAPackage(order.get(i))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(order.subList(0, i).toArray(String[]::new))
          .check(ROWAN);
    }
  }

  @Test
  void dialectsKnowNothingOfEtcd() {
    noClasses()
        .that(OF_DIALECTS)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_DIALECTS)).and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  @Test
  void supportKnowsNoOtherModule() {
    noClasses()
        .that(OF_SUPPORT)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  @Test
  void raftKnowsNothingOfEtcd() {
    noClasses()
        .that(OF_RAFT)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_RAFT)).and(not(GENERATED)).and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  /** Others open members with RaftMembers, and need only the types of dev.rowan.raft besides. */
  @Test
  void raftKeepsItsPartsToItself() {
    noClasses()
        .that(not(OF_RAFT))
        .should()
        .dependOnClassesThat(
            OF_RAFT
                .and(not(resideInAPackage("dev.rowan.raft")))
                .and(not(belongToAnyOf(RaftMembers.class))))
        .check(ROWAN);
  }

  @Test
  void thePortsKnowNothingOfRaft() {
    noClasses()
        .that()
        .resideInAPackage("dev.rowan.net..")
        .should()
        .dependOnClassesThat(OF_RAFT)
        .check(ROWAN);
  }

  @Test
  void onlyTracingKnowsOpenTelemetry() {
    noClasses()
        .that(not(resideInAPackage("dev.rowan.telemetry.tracing")))
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(ROWAN);
  }

  /** So a server without S3 loads nothing of the SDK. */
  @Test
  void onlyTheS3BucketKnowsTheAwsSdk() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(S3Bucket|S3Answer|AwsHttp)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("software.amazon..")
        .check(ROWAN);
  }

  @Test
  void onlyDialectsKnowSql() {
    noClasses()
        .that(not(OF_DIALECTS))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "java.sql..",
            "javax.sql..",
            "org.sqlite..",
            "org.postgresql..",
            "org.mariadb..",
            "com.zaxxer..",
            "org.flywaydb..",
            "org.jooq..")
        .check(ROWAN);
  }

  /** Except for a quorum's members and the replacement of kine, which both work on files. */
  @Test
  void theServerKnowsNoSingleDialect() {
    noClasses()
        .that(not(OF_DIALECTS))
        .and()
        .doNotHaveSimpleName("QuorumLog")
        .and()
        .doNotHaveSimpleName("QuorumMachine")
        .and()
        .doNotHaveSimpleName("StoppedStore")
        .and()
        .haveNameNotMatching("dev\\.rowan\\.quorum\\.SeededMember.*")
        .and()
        .resideOutsideOfPackage("dev.rowan.server.start")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.rowan.dialects.mysql",
            "dev.rowan.dialects.postgres",
            "dev.rowan.dialects.server",
            "dev.rowan.dialects.sqlite")
        .check(ROWAN);
  }

  /**
   * These packages run on threads that may block; docs/dev/threads.md lists the threads. Event
   * loops run the other ones.
   */
  @Test
  void theLogIsAskedOnlyWhereBlockingIsAllowed() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "dev.rowan.server",
            "dev.rowan.server.start",
            "dev.rowan.store",
            "dev.rowan.store.apply",
            "dev.rowan.store.commit",
            "dev.rowan.store.failover",
            "dev.rowan.dialects..",
            "dev.rowan.store.history",
            "dev.rowan.cli.inspect",
            "dev.rowan.store.maintenance",
            "dev.rowan.backup.transfer",
            "dev.rowan.quorum",
            "dev.rowan.backup.archive",
            "dev.rowan.backup.continuous",
            "dev.rowan.backup.snapshot")
        .and()
        .doNotHaveSimpleName("HistoryExclusions")
        .and()
        .doNotHaveSimpleName("FirstCopy")
        .and()
        .doNotHaveSimpleName("IndexLoader")
        .should()
        .callMethodWhere(
            describe(
                "the database is asked",
                call ->
                    Stream.of(History.class, CommitLog.class, LogScans.class, LogUpkeep.class)
                        .anyMatch(call.getTargetOwner()::isAssignableTo)))
        .check(ROWAN);
  }

  @Test
  void whatEventLoopsRunNeverWaits() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "dev.rowan.api.access",
            "dev.rowan.api.http",
            "dev.rowan.quorum.members",
            "dev.rowan.api.rpc")
        .or(describe("run on event loops", ArchitectureTest::runsOnEventLoops))
        .should()
        .callMethodWhere(describe("a thread waits", ArchitectureTest::waits))
        .check(ROWAN);
  }

  private static boolean runsOnEventLoops(JavaClass type) {
    return Set.of(
            "WatchRequests",
            "Store",
            "KvReads",
            "Relay",
            "RangeStream",
            "Authenticator",
            "Readers",
            "WatchStream",
            "MessageSizeGuard",
            "Negotiator",
            "GrpcConnection",
            "Detection",
            "TlsDetection",
            "ProtocolDetection",
            "ConnectionMemory",
            "OutboundFlow")
        .contains(type.getSimpleName());
  }

  private static boolean waits(JavaMethodCall call) {
    JavaClass owner = call.getTargetOwner();
    if (owner.isAssignableTo(AbstractBlockingStub.class)
        || owner.isAssignableTo(BlockingClientCall.class)) {
      return true;
    }
    return switch (call.getName()) {
      case "sleep" -> true;
      case "join" -> owner.isAssignableTo(Thread.class) || owner.isAssignableTo(Future.class);
      case "wait" -> owner.isEquivalentTo(Object.class);
      case "get" -> owner.isAssignableTo(Future.class);
      case "await" ->
          owner.isAssignableTo(CountDownLatch.class) || owner.isAssignableTo(Condition.class);
      case "take", "put" -> owner.isAssignableTo(java.util.concurrent.BlockingQueue.class);
      default -> false;
    };
  }

  /** Pauses before something is tried or looked at again, on threads that nobody else needs. */
  @Test
  void onlyRetriesSleep() {
    noClasses()
        .that(not(belongToAnyOf(ReadGate.class)))
        .and()
        .doNotHaveSimpleName("BatchCommit")
        .and()
        .doNotHaveSimpleName("Recovery")
        .and()
        .doNotHaveSimpleName("CatchUp")
        .and()
        .doNotHaveSimpleName("KineFile")
        .and()
        .doNotHaveSimpleName("Download")
        .and()
        .doNotHaveSimpleName("S3Bucket")
        .and()
        .doNotHaveSimpleName("PruningRepair")
        .and()
        .doNotHaveSimpleName("Backups")
        .and()
        .doNotHaveSimpleName("RemoteConsole")
        .and()
        .haveNameNotMatching(
            "dev\\.rowan\\.follow\\.\\w+\\.(Loop|EventCopier|Switch|ForcedSwitch|DirectWrites)")
        .should()
        .callMethodWhere(
            describe(
                "a thread sleeps",
                call ->
                    call.getName().equals("sleep")
                        && (call.getTargetOwner().isEquivalentTo(Thread.class)
                            || call.getTargetOwner().isEquivalentTo(TimeUnit.class))))
        .check(ROWAN);
  }

  /** Those of docs/dev/threads.md; the warm-up isn't part of a server. */
  @Test
  void threadsAreMadeInFewPlaces() {
    noClasses()
        .that(
            not(
                belongToAnyOf(
                    Threads.class,
                    Host.class,
                    CollectionTrigger.class,
                    ServerThread.class,
                    EventLoops.class,
                    TlsContexts.class,
                    Server.class,
                    Systemd.class)))
        .and(not(OF_WARMUP))
        .and()
        .doNotHaveSimpleName("BlockingClient")
        .and()
        .doNotHaveSimpleName("Downloads")
        .and()
        .doNotHaveSimpleName("PeerThreads")
        .and()
        .doNotHaveSimpleName("PostgresNotifier")
        .and()
        .doNotHaveSimpleName("Hosts")
        .and()
        .doNotHaveSimpleName("Checkpointer")
        .and()
        .doNotHaveFullyQualifiedName("dev.rowan.follow.source.Source")
        .should()
        .callCodeUnitWhere(describe("a thread is made", ArchitectureTest::makesThread))
        .check(ROWAN);
  }

  private static boolean makesThread(JavaCall<?> call) {
    JavaClass owner = call.getTargetOwner();
    return switch (call.getName()) {
      case "<init>" ->
          owner.isAssignableTo(Thread.class) || owner.isAssignableTo(ExecutorService.class);
      case "ofPlatform", "ofVirtual", "startVirtualThread" -> owner.isEquivalentTo(Thread.class);
      default -> owner.isEquivalentTo(Executors.class);
    };
  }

  @Test
  void onlyTheProcessPrints() {
    noClasses()
        .that(not(belongToAnyOf(Main.class)))
        .and(not(OF_WARMUP))
        .should()
        .accessField(System.class, "out")
        .orShould()
        .accessField(System.class, "err")
        .check(ROWAN);
  }

  @Test
  void namesSayWhatThingsAre() {
    for (String ending : SHAPELESS) {
      classes().should().haveSimpleNameNotEndingWith(ending).check(ROWAN);
    }
  }

  @Test
  void everyPackageSaysWhatIsNull() throws IOException {
    Set<Path> packages = new TreeSet<>();
    for (Path source : Sources.main()) {
      packages.add(source.resolveSibling("package-info.java"));
    }

    assertThat(packages)
        .isNotEmpty()
        .allSatisfy(info -> assertThat(info).content().contains("@NullMarked"));
  }
}
