package dev.rowan.api.access;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.request.Caller;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies JSON web tokens. They hold the user's name and the auth revision, and
 * need no state. Safe for any thread.
 */
public final class JwtKey implements StoreConfig.SignedTokens {
  /** Number of verified tokens to remember. Verifying one takes up to 100 µs. */
  private static final int VERIFIED_MAX = 10_000;

  private final JWSAlgorithm algorithm;
  private final @Nullable JWSSigner signer;
  private final JWSVerifier verifier;
  private final Duration ttl;
  private final Cache<String, Verified> verified =
      Caffeine.newBuilder().maximumSize(VERIFIED_MAX).build();

  private record Verified(Caller.Named holder, Instant from, Instant until) {
    boolean valid() {
      Instant now = Instant.now();
      return !now.isBefore(from) && now.isBefore(until);
    }
  }

  /**
   * Creates a key.
   *
   * @param signer null if there is only a public key
   * @param ttl how long new tokens are valid
   */
  JwtKey(JWSAlgorithm algorithm, @Nullable JWSSigner signer, JWSVerifier verifier, Duration ttl) {
    this.algorithm = algorithm;
    this.signer = signer;
    this.verifier = verifier;
    this.ttl = ttl;
  }

  /**
   * Signs a token for a user.
   *
   * @throws dev.rowan.base.etcd.EtcdException if there is only a public key
   */
  public String sign(String user, long authRevision) {
    if (signer == null) {
      throw EtcdError.VERIFY_ONLY.exception();
    }
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .claim("username", user)
            .claim("revision", authRevision)
            .expirationTime(Date.from(Instant.now().plus(ttl)))
            .build();
    SignedJWT token =
        new SignedJWT(new JWSHeader.Builder(algorithm).type(JOSEObjectType.JWT).build(), claims);
    try {
      token.sign(signer);
    } catch (JOSEException e) {
      throw new IllegalStateException("the key was tried at the start, and cannot sign", e);
    }
    return token.serialize();
  }

  /** Returns the user of a valid token, else null. */
  @Override
  public Caller.@Nullable Named holder(String token) {
    Verified known = verified.getIfPresent(token);
    if (known == null) {
      known = verify(token);
      if (known == null) {
        return null;
      }
      verified.put(token, known);
    }
    return known.valid() ? known.holder : null;
  }

  /** Whether the public key matches the one that signed a token. */
  boolean verifies(String token) {
    return verify(token) != null;
  }

  private @Nullable Verified verify(String token) {
    try {
      SignedJWT parsed = SignedJWT.parse(token);
      if (!parsed.getHeader().getAlgorithm().equals(algorithm) || !parsed.verify(verifier)) {
        return null;
      }
      JWTClaimsSet claims = parsed.getJWTClaimsSet();
      String user = claims.getStringClaim("username");
      return user != null && claims.getClaim("revision") instanceof Number revision
          ? new Verified(
              new Caller.Named(user, revision.longValue(), Caller.Proof.SIGNED),
              instant(claims.getNotBeforeTime(), Instant.MIN),
              instant(claims.getExpirationTime(), Instant.MAX))
          : null;
    } catch (ParseException | JOSEException e) {
      return null;
    }
  }

  private static Instant instant(@Nullable Date given, Instant otherwise) {
    return given == null ? otherwise : given.toInstant();
  }
}
