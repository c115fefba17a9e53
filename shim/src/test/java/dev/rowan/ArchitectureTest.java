package dev.rowan;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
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
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.rowan.cli.GcTrigger;
import dev.rowan.cli.Main;
import dev.rowan.cli.Systemd;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogMaintenance;
import dev.rowan.dialects.LogScans;
import dev.rowan.embed.server.ServerThread;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.net.tls.TlsContexts;
import dev.rowan.raft.member.RaftMembers;
import dev.rowan.server.Server;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.Threads;
import dev.rowan.telemetry.logging.Logging;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Condition;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Enforces the architecture: which packages may depend on which, where code may block, and how
 * classes are named.
 */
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

  /**
   * Matches the warm-up code, which isn't part of a server. It runs a sample workload to build the
   * JVM's class cache.
   */
  private static final DescribedPredicate<JavaClass> OF_WARMUP =
      resideInAPackage("dev.rowan.cli.warmup");

  private static final DescribedPredicate<JavaClass> ON_EVENT_LOOPS =
      resideInAnyPackage(
              "dev.rowan.api.access",
              "dev.rowan.api.http",
              "dev.rowan.features.quorum.members",
              "dev.rowan.api.rpc")
          .or(describe("run on event loops", ArchitectureTest::runsOnEventLoops));

  private static final List<String> GENERIC_SUFFIXES =
      List.of("Impl", "Manager", "Helper", "Helpers", "Util", "Utils");

  @Test
  void packageDependenciesHaveNoCycles() {
    slices()
        .matching("dev.rowan.(**)")
        .should()
        .beFreeOfCycles()
        .check(ROWAN.that(not(resideInAPackage("dev.rowan.migrations.."))));
  }

  /**
   * A group of packages may depend only on the groups that are listed after it in
   * docs/dev/ARCHITECTURE.md.
   */
  @Test
  void eachPackageGroupDependsOnlyOnLowerLayers() throws IOException {
    List<String> groups = listed("Groups");
    try (Stream<Path> directories =
        Files.list(Sources.ROOT.resolve("shim/src/main/java/dev/rowan"))) {
      assertThat(directories.map(directory -> String.valueOf(directory.getFileName())))
          .containsExactlyInAnyOrderElementsOf(groups);
    }

    assertOrder(groups.stream().map(group -> "dev.rowan." + group + "..").toList());
  }

  @Test
  void eachStorePackageDependsOnlyOnLowerPackages() throws IOException {
    List<String> order = listed("The store").stream().map(name -> "dev.rowan." + name).toList();
    assertThat(
            ROWAN.that(resideInAPackage("dev.rowan.store..")).stream()
                .map(JavaClass::getPackageName)
                .distinct())
        .containsExactlyInAnyOrderElementsOf(order);

    assertOrder(order);
  }

  @Test
  void eachFeatureDependsOnlyOnLowerFeatures() throws IOException {
    List<String> features = listed("The features");
    try (Stream<Path> directories =
        Files.list(Sources.ROOT.resolve("shim/src/main/java/dev/rowan/features"))) {
      assertThat(directories.map(directory -> String.valueOf(directory.getFileName())))
          .containsExactlyInAnyOrderElementsOf(features);
    }
    assertOrder(features.stream().map(name -> "dev.rowan.features." + name + "..").toList());
  }

  /** The history is exempt, because it merges its rows with those of the index. */
  @Test
  void storeInternalsAreNotUsedOutsideTheStore() {
    var exported =
        resideInAnyPackage(
            "dev.rowan.store",
            "dev.rowan.store.access",
            "dev.rowan.store.request",
            "dev.rowan.store.model",
            "dev.rowan.store.host");
    var inner = resideInAPackage("dev.rowan.store..").and(not(exported));

    noClasses()
        .that()
        .resideOutsideOfPackages("dev.rowan.store..", "dev.rowan.features.history")
        .should()
        .dependOnClassesThat(inner)
        .orShould()
        .callMethodWhere(
            describe("a part is returned", call -> inner.test(call.getTarget().getRawReturnType())))
        .check(ROWAN);
  }

  @Test
  void groupCommitKnowsNeitherFailoversNorTheKindOfLog() {
    noClasses()
        .that()
        .resideInAPackage("dev.rowan.store.commit")
        .should()
        .dependOnClassesThat(resideInAPackage("..failover").or(assignableTo(CommitLog.class)))
        .check(ROWAN);
  }

  @Test
  void onlyServerClassAndCliReadQuorumConfig() {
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
  void storeDoesNotDependOnNetworkingOrFeatures() {
    noClasses()
        .that()
        .resideInAPackage("dev.rowan.store..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "dev.rowan.net..",
            "dev.rowan.server..",
            "dev.rowan.features..",
            "dev.rowan.raft..",
            "io.netty..")
        .check(ROWAN);
  }

  @Test
  void onlyMemoryAndItsMetricAskForTheHeapSize() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(Memory|ProcessMetrics)")
        .should()
        .callMethod(Runtime.class, "maxMemory")
        .check(ROWAN);
  }

  /** An application that embeds Rowan must stay in control of its own process. */
  @Test
  void onlyCliExitsTheProcessOrConfiguresLogging() {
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
  void dialectsDependOnNoModuleExceptSupport() {
    noClasses()
        .that(OF_DIALECTS)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_DIALECTS)).and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  @Test
  void supportDependsOnNoOtherModule() {
    noClasses()
        .that(OF_SUPPORT)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  @Test
  void raftDependsOnNoModuleExceptProtoAndSupport() {
    noClasses()
        .that(OF_RAFT)
        .should()
        .dependOnClassesThat(OURS.and(not(OF_RAFT)).and(not(GENERATED)).and(not(OF_SUPPORT)))
        .check(ROWAN);
  }

  /**
   * Other modules start a Raft member through RaftMembers, and otherwise need only the types in
   * dev.rowan.raft.
   */
  @Test
  void raftInternalsAreNotUsedByOtherModules() {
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
  void netPackageDoesNotDependOnRaft() {
    noClasses()
        .that()
        .resideInAPackage("dev.rowan.net..")
        .should()
        .dependOnClassesThat(OF_RAFT)
        .check(ROWAN);
  }

  @Test
  void onlyTracingDependsOnOpenTelemetry() {
    noClasses()
        .that(not(resideInAPackage("dev.rowan.telemetry.tracing")))
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(ROWAN);
  }

  /** This rule ensures that a server that doesn't use S3 loads no classes from the AWS SDK. */
  @Test
  void onlyS3ClassesDependOnAwsSdk() {
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(S3Bucket|S3Error|AwsHttp|AbortableUpload)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("software.amazon..")
        .check(ROWAN);
  }

  @Test
  void onlyDialectsDependOnSqlLibraries() {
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

  /**
   * Quorum members and the migration from kine are exempt from this rule, because both work
   * directly on database files.
   */
  @Test
  void serverDoesNotDependOnSpecificDialect() {
    noClasses()
        .that(not(OF_DIALECTS))
        .and()
        .doNotHaveSimpleName("QuorumLog")
        .and()
        .doNotHaveSimpleName("QuorumMachine")
        .and()
        .doNotHaveSimpleName("StoppedStore")
        .and()
        .haveNameNotMatching("dev\\.rowan\\.features\\.quorum\\.SeededMember.*")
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
   * The listed packages run on threads that may block (see docs/dev/threads.md). All other packages
   * run on event loops.
   */
  @Test
  void databaseIsQueriedOnlyWhereBlockingIsAllowed() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "dev.rowan.server",
            "dev.rowan.server.start",
            "dev.rowan.store",
            "dev.rowan.store.apply",
            "dev.rowan.store.failover",
            "dev.rowan.dialects..",
            "dev.rowan.store.log",
            "dev.rowan.store.sharing",
            "dev.rowan.store.compaction",
            "dev.rowan.features.history",
            "dev.rowan.features.history.inspect",
            "dev.rowan.store.maintenance",
            "dev.rowan.features.backup.transfer",
            "dev.rowan.features.quorum",
            "dev.rowan.features.backup.archive",
            "dev.rowan.features.backup.continuous",
            "dev.rowan.features.backup.snapshot")
        .and()
        .doNotHaveSimpleName("HistoryExclusions")
        .and()
        .doNotHaveSimpleName("InitialCopy")
        .and()
        .doNotHaveSimpleName("IndexLoader")
        .should()
        .callMethodWhere(
            describe(
                "the database is asked",
                call ->
                    Stream.of(History.class, CommitLog.class, LogScans.class, LogMaintenance.class)
                        .anyMatch(call.getTargetOwner()::isAssignableTo)))
        .check(ROWAN);
  }

  @Test
  void eventLoopCodeNeverBlocks() {
    noClasses()
        .that(ON_EVENT_LOOPS)
        .should()
        .callMethodWhere(describe("a thread waits", ArchitectureTest::waits))
        .check(ROWAN);
  }

  /** The check ignores calls inside lambdas, because lambdas often run on another thread. */
  @Test
  void eventLoopCodeNeverBlocksIndirectly() {
    Map<JavaMethod, String> paths = new HashMap<>();
    Deque<JavaMethod> unvisited = new ArrayDeque<>();
    for (JavaClass type : ROWAN.that(ON_EVENT_LOOPS)) {
      for (JavaMethod method : type.getMethods()) {
        // The server's main thread opens and closes the store.
        if (!Set.of("open", "load", "start", "close").contains(method.getName())) {
          paths.put(method, method.getFullName());
          unvisited.add(method);
        }
      }
    }

    List<String> blocking = new ArrayList<>();
    while (!unvisited.isEmpty()) {
      JavaMethod method = unvisited.remove();
      for (JavaMethodCall call : method.getMethodCallsFromSelf()) {
        if (call.isDeclaredInLambda()) {
          continue;
        }
        String path = paths.get(method) + " -> " + call.getTarget().getFullName();
        if (waits(call)) {
          blocking.add(path);
        } else if (OURS.test(call.getTargetOwner())) {
          call.getTarget()
              .resolveMember()
              .filter(target -> paths.putIfAbsent(target, path) == null)
              .ifPresent(unvisited::add);
        }
      }
    }

    assertThat(blocking).isEmpty();
  }

  /** A seeded test can't control the timeouts of code that reads the system clock directly. */
  @Test
  void simulatedCodeNeverReadsSystemClockDirectly() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "dev.rowan.store..",
            "dev.rowan.features.mirror..",
            "dev.rowan.features.quorum..",
            "dev.rowan.features.backup.continuous",
            "dev.rowan.server..")
        .and(not(belongToAnyOf(Clock.class)))
        .should()
        .accessTargetWhere(
            describe(
                "the system clock is read",
                access ->
                    access
                        .getTarget()
                        .getFullName()
                        .matches(".*(System.(nanoTime|currentTimeMillis)|Instant.now)\\(.*")))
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
            "ProtocolDetector",
            "TlsDetection",
            "ProtocolDetection",
            "ConnectionMemory",
            "ConnectionCuts",
            "MemoryPool",
            "ResponseQueue",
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
      case "sleep", "park", "parkNanos" -> true;
      case "join" -> owner.isAssignableTo(Thread.class) || owner.isAssignableTo(Future.class);
      case "wait" -> owner.isEquivalentTo(Object.class);
      case "get" -> owner.isAssignableTo(Future.class);
      case "await" ->
          owner.isAssignableTo(CountDownLatch.class) || owner.isAssignableTo(Condition.class);
      case "take", "put" -> owner.isAssignableTo(java.util.concurrent.BlockingQueue.class);
      default -> false;
    };
  }

  /**
   * The allowed classes create the threads listed in docs/dev/threads.md. The warm-up is exempt
   * because it isn't part of a server.
   */
  @Test
  void onlyDesignatedClassesCreateThreads() {
    noClasses()
        .that(
            not(
                belongToAnyOf(
                    Threads.class,
                    Host.class,
                    GcTrigger.class,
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
        .doNotHaveSimpleName("Pipeline")
        .and()
        .doNotHaveSimpleName("AbortableUpload")
        .and()
        .doNotHaveSimpleName("PeerThreads")
        .and()
        .doNotHaveSimpleName("PostgresNotifier")
        .and()
        .doNotHaveSimpleName("Hosts")
        .and()
        .doNotHaveSimpleName("Checkpointer")
        .and()
        .doNotHaveSimpleName("LogOutput")
        .and()
        .doNotHaveFullyQualifiedName("dev.rowan.features.mirror.source.Source")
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
  void onlyMainAndWarmupWriteToStdoutOrStderr() {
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
  void classNamesHaveNoGenericSuffixes() {
    for (String ending : GENERIC_SUFFIXES) {
      classes().should().haveSimpleNameNotEndingWith(ending).check(ROWAN);
    }
  }

  @Test
  void everyPackageIsNullMarked() throws IOException {
    Set<Path> packages = new TreeSet<>();
    for (Path source : Sources.main()) {
      packages.add(source.resolveSibling("package-info.java"));
    }

    assertThat(packages)
        .isNotEmpty()
        .allSatisfy(info -> assertThat(info).content().contains("@NullMarked"));
  }
}
