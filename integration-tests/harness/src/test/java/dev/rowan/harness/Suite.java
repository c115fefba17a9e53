package dev.rowan.harness;

import static java.lang.annotation.RetentionPolicy.RUNTIME;

import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import org.junit.jupiter.api.Tag;

/**
 * The JUnit tags that determine when a test runs. An untagged unit test counts as {@link Quick}. An
 * integration test must have a tag. A method may have its own tag, which moves it to a slower suite
 * than the rest of its class.
 *
 * <p>{@code .ci/long} runs the tests tagged {@code long}. Each of these tests has a second tag for
 * the area that it covers.
 */
public final class Suite {
  private Suite() {}

  /** Runs in {@code ./mvnw verify}, and needs only a JDK and Maven Central. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("quick")
  public @interface Quick {}

  /** Runs in {@code .ci/run}. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("ci")
  public @interface Ci {}

  /** Tests of quorum faults, membership changes and upgrades. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("quorum")
  public @interface Quorum {}

  /** Tests of database faults and proxies, and of several instances that share a database. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("databases")
  public @interface Databases {}

  /** Tests of replicated databases and their failovers. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("failover")
  public @interface Failover {}

  /** Tests at the limits of the heap, the quota, and a database's disk and transactions. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("limits")
  public @interface Limits {}

  /** Tests of archives, snapshots, restores and imports. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("backup")
  public @interface Backup {}

  /** Tests of mirroring a running etcd cluster, switching over to Rowan, and rolling back. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("follow")
  public @interface Follow {}

  /** Tests with Kubernetes, K3s, the browser, and the commands in the manual. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("clients")
  public @interface Clients {}

  /** Runs the tests against a real etcd server, to validate the tests themselves. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("etcd")
  public @interface Etcd {}

  /** Tests of the launcher, the distribution, the container image and the Helm chart. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("packages")
  public @interface Packages {}

  /** Coverage-guided fuzzing. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("fuzz")
  public @interface Fuzz {}

  /**
   * Marks a test that also runs in {@code .ci/long seeds}, with a new {@link Seed}. This tag is not
   * a suite by itself, so the test needs a suite tag too.
   */
  @Inherited
  @Retention(RUNTIME)
  @Tag("seeds")
  public @interface Seeds {}
}
