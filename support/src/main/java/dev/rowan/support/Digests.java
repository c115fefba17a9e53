package dev.rowan.support;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Message digests that are available in every JDK. */
public final class Digests {
  private Digests() {}

  public static MessageDigest sha256() {
    return named("SHA-256");
  }

  /** Returns a SHA-1 digest. Use it only to derive IDs, for which etcd also uses SHA-1. */
  public static MessageDigest sha1() {
    return named("SHA-1");
  }

  private static MessageDigest named(String name) {
    try {
      return MessageDigest.getInstance(name);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
