package dev.rowan.harness;

import static java.lang.annotation.RetentionPolicy.RUNTIME;

import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import org.junit.jupiter.api.Tag;

/**
 * The JUnit tags that choose when a test runs. A unit test without a tag is {@link Quick}; an
 * integration test must have one. A method may move to a later suite than its class.
 *
 * <p>The tag {@code long} marks the tests of {@code .ci/long}, and the other tag names their area.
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

  /** Faults, changes and upgrades of a quorum. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("quorum")
  public @interface Quorum {}

  /** Faults, failovers and proxies of databases, and several instances on one database. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("databases")
  public @interface Databases {}

  /** Archives, snapshots, restores and imports. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("backup")
  public @interface Backup {}

  /** Following a running etcd, the switch, and the way back. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("follow")
  public @interface Follow {}

  /** Kubernetes, K3s, the browser, and the commands of the manual. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("clients")
  public @interface Clients {}

  /** Checks the tests themselves against a real etcd. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("etcd")
  public @interface Etcd {}

  /** The launcher, the distribution, the image and the chart. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("packages")
  public @interface Packages {}

  /** Fuzzing that is guided by coverage. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("long")
  @Tag("fuzz")
  public @interface Fuzz {}

  /** Runs in {@code .ci/long seeds} too, with a new {@link Seed}. This alone is no suite. */
  @Inherited
  @Retention(RUNTIME)
  @Tag("seeds")
  public @interface Seeds {}
}
