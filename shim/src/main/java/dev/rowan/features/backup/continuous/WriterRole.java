package dev.rowan.features.backup.continuous;

import com.google.common.hash.Hashing;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.Store;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.function.BooleanSupplier;

/**
 * The facts about this process that determine whether it may become the archive's writer.
 *
 * @param shared whether other instances or members also serve the store
 * @param fileId identifies the file of an unshared store until the host reboots; otherwise 0. Only
 *     one process can serve a file, so an earlier writer with the same value must have exited
 * @param forced whether the operator has chosen to continue without the writes that the store is
 *     missing
 */
record WriterRole(BooleanSupplier leads, boolean shared, long fileId, boolean forced) {
  WriterRole(BooleanSupplier leads, boolean shared, long fileId) {
    this(leads, shared, fileId, false);
  }

  static WriterRole of(Store store, Endpoint endpoint, boolean forced) {
    boolean shared = store.isShared();
    long fileId = !shared && endpoint instanceof Endpoint.Sqlite(Path file) ? fileId(file) : 0;
    return new WriterRole(store.leadership()::isLeader, shared, fileId, forced);
  }

  private static long fileId(Path file) {
    try {
      String identity =
          Files.readString(Path.of("/proc/sys/kernel/random/boot_id"))
              + Files.readAttributes(file, BasicFileAttributes.class).fileKey();
      return Hashing.sha256().hashString(identity, StandardCharsets.UTF_8).asLong();
    } catch (IOException e) {
      return 0;
    }
  }

  boolean isLeading() {
    return leads.getAsBoolean();
  }
}
