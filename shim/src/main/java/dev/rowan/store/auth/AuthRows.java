package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.authpb.Role;
import dev.rowan.proto.authpb.User;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Defines how users, roles and settings are stored: as meta rows, in buckets that have the same
 * names and contents as etcd's. The digests of simple tokens are stored in a Rowan-specific bucket.
 */
public final class AuthRows {
  static final String USERS = "authUsers";
  static final String ROLES = "authRoles";

  /** The bucket that contains the rows {@link #ENABLED} and {@link #REVISION}. */
  static final String AUTH = "auth";

  static final ByteString ENABLED = ByteString.copyFromUtf8("authEnabled");
  static final ByteString REVISION = ByteString.copyFromUtf8("authRevision");

  /** The bucket that maps the digest of each token to the name of its user. */
  static final String TOKENS = "authTokens";

  private static final ByteString YES = ByteString.copyFrom(new byte[] {1});
  private static final ByteString NO = ByteString.copyFrom(new byte[] {0});

  private AuthRows() {}

  /** Receives the meta rows to write. */
  @FunctionalInterface
  public interface Sink {
    /** Sets a row, or removes it if the blob is null. */
    void set(String bucket, ByteString id, @Nullable ByteString blob);
  }

  static boolean isAuthRow(MetaRow row) {
    return switch (row.bucket()) {
      case USERS, ROLES, AUTH, TOKENS -> true;
      default -> false;
    };
  }

  static ByteString enabled(boolean enabled) {
    return enabled ? YES : NO;
  }

  static boolean enabled(ByteString blob) {
    return blob.equals(YES);
  }

  static ByteString revision(long revision) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, revision));
  }

  static long revision(ByteString blob) {
    return blob.asReadOnlyByteBuffer().getLong();
  }

  /**
   * Decodes a user.
   *
   * @throws IllegalStateException if the blob isn't a valid user, which means that the store is
   *     damaged
   */
  static User user(ByteString blob) {
    try {
      return User.parseFrom(blob);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a user's row in the meta table is damaged", e);
    }
  }

  /**
   * Decodes a role.
   *
   * @throws IllegalStateException if the blob isn't a valid role, which means that the store is
   *     damaged
   */
  static Role role(ByteString blob) {
    try {
      return Role.parseFrom(blob);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a role's row in the meta table is damaged", e);
    }
  }
}
