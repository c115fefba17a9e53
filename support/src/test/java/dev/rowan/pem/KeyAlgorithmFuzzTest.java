package dev.rowan.pem;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.fuzz.FuzzContract;
import dev.rowan.fuzz.PemSamples;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.util.List;

/** Fuzzes the parsing of token-signing keys. */
class KeyAlgorithmFuzzTest extends FuzzContract {
  @Override
  protected List<byte[]> samples() throws Exception {
    return PemSamples.all();
  }

  @Override
  protected List<String> tokens() {
    return PemSamples.TOKENS;
  }

  @Override
  protected void read(byte[] input) {
    for (KeyAlgorithm algorithm : KeyAlgorithm.values()) {
      try {
        PrivateKey key = algorithm.privateKey(input);
        assertThat(algorithm.publicKeyOf(key)).isNotNull();
      } catch (GeneralSecurityException e) {
        assertThat(e.getMessage()).isNotBlank();
      }
      try {
        assertThat(algorithm.publicKey(input)).isNotNull();
      } catch (GeneralSecurityException e) {
        assertThat(e.getMessage()).isNotBlank();
      }
    }
  }
}
