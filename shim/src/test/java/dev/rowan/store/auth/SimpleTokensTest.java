package dev.rowan.store.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests simple tokens. */
class SimpleTokensTest {
  private static final ByteString TOKEN = SimpleTokens.digest("abcdefghijklmnop.7");

  private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 5);
  private final SimpleTokens tokens = tokens(false);
  private final SimpleTokens shared = tokens(true);

  private SimpleTokens tokens(boolean shared) {
    return new SimpleTokens(Duration.ofSeconds(10), now::get, shared);
  }

  private void pass(double seconds) {
    now.addAndGet((long) (seconds * 1e9));
  }

  @Test
  void tokenConsistsOfSixteenLettersDotAndLogPosition() {
    assertThat(SimpleTokens.randomPrefix())
        .matches("[a-zA-Z]{16}")
        .isNotEqualTo(SimpleTokens.randomPrefix());
    assertThat(SimpleTokens.position("abcdefghijklmnop.7")).isEqualTo(7);
    assertThat(SimpleTokens.position(".0")).isZero();
    for (String other : new String[] {"", "a", "a.", "a.b", "a.1.2", "a.-1", "a.+1", "a. 1"}) {
      assertThat(SimpleTokens.position(other)).as(other).isEqualTo(-1);
    }
    assertThat(SimpleTokens.position("a.99999999999999999999")).isEqualTo(-1);
  }

  @Test
  void tokenExpiresOneTtlAfterLastUse() {
    tokens.add(TOKEN, "alice");
    for (int i = 0; i < 5; i++) {
      pass(9);
      assertThat(tokens.use(TOKEN)).isEqualTo("alice");
    }

    pass(10);

    assertThat(tokens.use(TOKEN)).isNull();
    assertThat(tokens.expired()).containsExactly(TOKEN);
  }

  @Test
  void unknownTokenIsInvalid() {
    assertThat(tokens.use(TOKEN)).isNull();
  }

  @Test
  void rollbackDiscardsUncommittedTokenChanges() {
    tokens.add(TOKEN, "alice");
    tokens.commit();
    ByteString other = SimpleTokens.digest("other.1");

    tokens.add(other, "bob");
    tokens.remove(TOKEN);
    tokens.add(TOKEN, "eve");
    tokens.rollback();

    assertThat(tokens.use(other)).isNull();
    assertThat(tokens.use(TOKEN)).isEqualTo("alice");
  }

  @Test
  void tokensCanBeLookedUpByUser() {
    tokens.add(TOKEN, "alice");
    tokens.add(SimpleTokens.digest("other.1"), "bob");

    assertThat(tokens.ofUser("alice")).containsExactly(TOKEN);
    assertThat(tokens.all()).hasSize(2);
  }

  @Test
  void tokenInSharedDatabaseIsValidForOneAndAHalfTimesItsTtl() {
    shared.add(TOKEN, "alice");

    pass(14.9);
    assertThat(shared.expired()).isEmpty();
    assertThat(shared.use(TOKEN)).isEqualTo("alice");
    pass(9.9);
    assertThat(shared.use(TOKEN)).isEqualTo("alice");
    pass(10);
    assertThat(shared.use(TOKEN)).isNull();
  }

  @Test
  void usingTokenInSharedDatabaseDoesNotShortenItsLifetime() {
    shared.add(TOKEN, "alice");
    assertThat(shared.use(TOKEN)).isEqualTo("alice");

    pass(14.9);

    assertThat(shared.use(TOKEN)).isEqualTo("alice");
  }

  /**
   * This is the worst case: the token is always used just before its database row is due for
   * renewal.
   */
  @Test
  void tokenUsedOnlyOnAnotherInstanceDoesNotExpire() {
    SimpleTokens other = tokens(true);
    shared.add(TOKEN, "alice");
    other.add(TOKEN, "alice");
    pass(4.9);
    assertThat(other.use(TOKEN)).isEqualTo("alice");
    assertThat(other.claimRenewal(TOKEN)).isFalse();

    pass(9.9);

    assertThat(other.use(TOKEN)).isEqualTo("alice");
    assertThat(shared.expired()).as("where it was issued").isEmpty();
    assertThat(other.claimRenewal(TOKEN)).isTrue();
    shared.add(TOKEN, "alice");
    pass(4.9);
    assertThat(shared.use(TOKEN)).isEqualTo("alice");
    pass(9.9);
    assertThat(other.expired()).as("where it was renewed").isEmpty();
  }

  @Test
  void failedRenewalIsRetriedOnNextUse() {
    shared.add(TOKEN, "alice");
    pass(6);
    assertThat(shared.claimRenewal(TOKEN)).isTrue();

    shared.renewalFailed(TOKEN);

    assertThat(shared.claimRenewal(TOKEN)).isTrue();
    assertThat(shared.claimRenewal(TOKEN)).isFalse();
  }

  @Test
  void activeTokenIsRenewedOncePerHalfTtl() {
    shared.add(TOKEN, "alice");
    pass(5);
    assertThat(shared.claimRenewal(TOKEN)).isFalse();
    pass(0.1);
    assertThat(shared.claimRenewal(TOKEN)).isTrue();
    assertThat(shared.claimRenewal(TOKEN)).isFalse();
    pass(5.1);
    shared.add(TOKEN, "alice");
    assertThat(shared.claimRenewal(TOKEN)).as("another has just written it").isFalse();
  }

  @Test
  void tokenIsNotRenewedInDatabaseOnSingleServer() {
    tokens.add(TOKEN, "alice");
    pass(9);

    assertThat(tokens.claimRenewal(TOKEN)).isFalse();
  }
}
