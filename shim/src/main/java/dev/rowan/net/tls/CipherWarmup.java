package dev.rowan.net.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Warms up AES-GCM so that the JVM compiles it while the server starts. Only compiled code uses the
 * processor's AES instructions, which are many times faster. Without the warmup, kube-apiserver's
 * first list request would have to wait for the compiler. The warmup encrypts zeros with an
 * all-zero key and discards the result.
 */
final class CipherWarmup {
  /**
   * The number of TLS records to encrypt, which is enough to reach the JIT compilation thresholds
   * in jvm.options.
   */
  private static final int RECORDS = 300;

  /**
   * The record size, which is chosen to exercise all of the JDK's code paths. The JDK has separate
   * paths for inputs below 512 bytes and for the bytes after the last full block.
   */
  private static final int RECORD_BYTES = 600;

  private static final int KEY_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;

  private CipherWarmup() {}

  static void run() {
    var key = new SecretKeySpec(new byte[KEY_BYTES], "AES");
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES + TAG_BYTES);
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      for (int i = 0; i < RECORDS; i++) {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(i).array();
        cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
        cipher.doFinal(ByteBuffer.allocate(RECORD_BYTES), record.clear());
      }
    } catch (GeneralSecurityException e) {
      // A provider in FIPS mode may reject caller-supplied nonces. TLS still works without the
      // warmup.
    }
  }
}
