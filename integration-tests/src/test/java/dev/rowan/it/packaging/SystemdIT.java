package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Runs the manual's commands on a Debian system with a real systemd, and prints each command with
 * its output.
 */
@Suite.Packages
final class SystemdIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(?:shell|sh)\n(.*?)^```$");
  private static final String ARCHIVE = "file:///var/lib/rowan-backup/archive";
  private static final String GET = "etcdctl get greeting --print-value-only";

  /** Returns the shell blocks below a heading of a page, up to the next heading. */
  private static String commands(String page, String heading) throws IOException {
    String text = Files.readString(Path.of("../docs", page));
    int start = text.indexOf("# " + heading + "\n");
    assertThat(start).as(heading).isPositive();
    int end = text.indexOf("\n##", start);
    String section = text.substring(start, end < 0 ? text.length() : end);
    return BLOCK
        .matcher(section)
        .results()
        .map(block -> block.group(1))
        .collect(Collectors.joining())
        .replace("amd64", Packages.architecture());
  }

  @Test
  void packageKeepsDataThroughTlsBackupUpgradeRestoreAndPurge() throws IOException {
    try (SystemdMachine machine = new SystemdMachine(Packages.debian())) {
      String install = commands("start.md", "Install the package");
      assertThat(machine.run(install)).contains("No problems found.");
      machine.run("etcdctl put greeting hello");
      assertInstalledFilesWork(machine);

      secure(machine);
      backUp(machine);
      upgrade(machine);
      restore(machine);
      repairOwner(machine);

      machine.reboot();
      await().untilAsserted(() -> assertThat(machine.exec(GET).output()).isEqualTo("hello\n"));

      machine.run(
          "apt-get purge -y rowan; test -d /opt; test ! -e /opt/rowan; test ! -e /usr/bin/rowan");
      assertThat(machine.exec("systemctl is-active rowan").output()).isEqualTo("inactive\n");
      machine.run(install.replace("rowan status", ""));
      assertThat(machine.run(GET)).isEqualTo("hello\n");
    }
  }

  private static void assertInstalledFilesWork(SystemdMachine machine) {
    assertThat(machine.run("man rowan | tr -s ' ' | grep -A1 -e --data-dir.\\<"))
        .contains("Directory of the SQLite database");
    assertThat(machine.run(". /usr/share/bash-completion/completions/rowan; complete -p rowan"))
        .contains("_rowan");
    assertThat(machine.run("ROWAN_JAVA_OPTS=-XX:AOTMode=on rowan --version; dpkg --verify rowan"))
        .contains("etcd")
        .doesNotContain("/opt");
  }

  private static void secure(SystemdMachine machine) throws IOException {
    machine.run(commands("start.md", "Create certificates"));
    machine.run(
        "echo export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=/root/ca.crt"
            + " ETCDCTL_CERT=/root/client.crt ETCDCTL_KEY=/root/client.key >env");
    machine.run(commands("start.md", "Require certificates"));

    assertThat(machine.run("rowan status"))
        .contains("--cert-file", "CN=server", "No problems found.");
  }

  private static void backUp(SystemdMachine machine) throws IOException {
    // Uncomment the settings in the systemd drop-in, as its instructions require for backing up to
    // a directory.
    machine.run(
        commands("start.md", "Turn on the backup")
            .replace("s3://backups/prod", ARCHIVE)
            .replace(
                "sudo systemctl daemon-reload",
                "sed -i -E 's/^#([^ ])/\\1/' /etc/systemd/system/rowan.service.d/backup.conf\nsudo systemctl daemon-reload"));

    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> machine.exec("rowan status").output().contains("test restore passed"));
    assertThat(machine.run("rowan status")).contains("No problems found.");
    assertThat(machine.exec("rowan backup verify " + ARCHIVE).output()).contains("is encrypted");
  }

  /** Upgrades to a copy of the installed package that has a higher version number. */
  private static void upgrade(SystemdMachine machine) {
    String pid = machine.run("systemctl show --value -p MainPID rowan");
    machine.run(
        "dpkg-deb -R rowan_*.deb next; sed -i '/^Version:/s/$/+1/' next/DEBIAN/control; dpkg-deb -Znone -b next next.deb; apt-get install -y ./next.deb");

    await()
        .untilAsserted(() -> {
          assertThat(machine.exec("systemctl show --value -p MainPID rowan").output())
              .isNotIn(pid, "0\n");
          assertThat(machine.exec("systemctl is-active rowan").output()).isEqualTo("active\n");
        });
    assertThat(machine.run(GET)).isEqualTo("hello\n");
  }

  /** Moves the data directory aside, and restores the store from the backup archive. */
  private static void restore(SystemdMachine machine) throws IOException {
    machine.run(commands("restore.md", "Under systemd").replace("s3://backups/prod", ARCHIVE));

    assertThat(machine.run(GET)).isEqualTo("hello\n");
    await()
        .untilAsserted(() ->
            assertThat(machine.exec("rowan status").output())
                .contains("revision 10", "saved ", "No problems found."));
  }

  /** Gives the data to root, as a restore does, and runs the command that the log recommends. */
  private static void repairOwner(SystemdMachine machine) {
    machine.run(
        "systemctl stop rowan; chown -R root: /var/lib/rowan/default.rowan; systemctl start --no-block rowan");
    String advice = "journalctl -u rowan -o cat | grep -o -m1 'chown -R [^\"]*'";
    await().until(() -> machine.exec(advice).output().startsWith("chown"));

    machine.run(machine.exec(advice).output() + "\nsystemctl restart rowan");

    assertThat(machine.run(GET)).isEqualTo("hello\n");
  }

  @Test
  void serviceDoesNotStartWithoutItsDisk() throws IOException {
    try (SystemdMachine machine = new SystemdMachine(Packages.debian())) {
      // A bind mount simulates the disk. It can be mounted only while the file /root/present
      // exists.
      machine.run(
          """
          mkdir /disk; touch present
          printf '[Unit]\\nDefaultDependencies=no\\n[Service]\\nType=oneshot\\nExecStart=test -e /root/present\\n' >/etc/systemd/system/disk.service
          """);
      machine.run(
          commands("install.md", "A separate disk")
              .replace("/dev/disk/by-label/rowan", "/disk")
              .replace("ext4 nofail 0 2", "none bind,nofail,x-systemd.requires=disk.service"));
      machine.run(commands("start.md", "Install the package"));
      machine.run("etcdctl put greeting hello; test -e /disk/default.rowan; rm present");

      machine.reboot();

      assertThat(machine.exec("systemctl start rowan").output()).contains("dependency job");
      assertThat(machine.run("touch present; systemctl start rowan; " + GET)).isEqualTo("hello\n");
    }
  }

  @Test
  void packageLeavesDefaultPortToInstalledEtcd() throws IOException {
    try (SystemdMachine machine = new SystemdMachine(Packages.debian())) {
      String install = commands("start.md", "Install the package");

      assertThat(
              machine.run(
                  "mkdir /var/lib/etcd\n"
                      + install.replace(
                          "rowan status", "rowan status --endpoints 127.0.0.1:12379")))
          .contains("This host has etcd", "No problems found.");

      assertThat(machine.exec("rowan status").output()).contains("Connection refused");
    }
  }

  @Test
  void archiveIsInstalledRestartedAfterCrashAndUpgraded() throws IOException {
    try (SystemdMachine machine = new SystemdMachine(Packages.distribution())) {
      machine.run(commands("install.md", "Other distributions"));
      machine.run("etcdctl put greeting hello; systemctl kill --signal=KILL rowan");

      await()
          .until(() ->
              machine
                  .exec("systemctl show -p NRestarts -p ActiveState rowan")
                  .output()
                  .lines()
                  .toList()
                  .containsAll(List.of("NRestarts=1", "ActiveState=active")));
      machine.run(commands("install.md", "Upgrading"));

      assertThat(machine.run(GET)).isEqualTo("hello\n");
    }
  }
}
