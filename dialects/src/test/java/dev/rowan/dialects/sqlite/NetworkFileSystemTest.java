package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NetworkFileSystemTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "fuse.sshfs", "fuse.juicefs"})
  void networkFileSystemsAreRecognized(String type) {
    assertThat(NetworkFileSystem.isNetworkType(type)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs", "btrfs", "zfs", "overlay", "tmpfs", "fuse.fuse-overlayfs"})
  void localFileSystemsAreNotFlagged(String type) {
    assertThat(NetworkFileSystem.isNetworkType(type)).isFalse();
  }
}
