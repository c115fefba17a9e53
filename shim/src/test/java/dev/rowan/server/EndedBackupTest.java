package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.features.backup.archive.ArchiveNotes;
import dev.rowan.features.backup.continuous.MissingBackup;
import dev.rowan.proto.rowanpb.ArchiveNote;
import dev.rowan.store.Store;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EndedBackupTest {
  /**
   * Only the leader records that the backup has been turned off. Doing so only at startup isn't
   * enough, because in a rolling restart every member starts as a follower.
   */
  @Test
  void newLeaderRecordsThatBackupWasTurnedOff(@TempDir Path directory) throws Exception {
    try (var members = new TwoMembers(directory)) {
      Store follower = members.other.instance;
      var note =
          ArchiveNote.newBuilder().setClusterId(follower.head().clusterId()).setUrl("file:///a");
      var _ =
          SmallStore.await(follower.submit(new Command.PutMeta(ArchiveNotes.row(note.build()))));
      members.one.serve();
      members.other.serve();
      members.lead(members.one);
      members.other.access.leaderless = true;

      MissingBackup.watch(follower, true, SmallStore.host().metrics().register());
      assertThat(ArchiveNotes.read(StoreInternals.log(follower)).note().getUrl())
          .isEqualTo("file:///a");
      members.other.access.leaderless = false;
      members.lead(members.other);

      await()
          .until(() -> ArchiveNotes.read(StoreInternals.log(follower)).note().getUrl().isEmpty());
    }
  }
}
