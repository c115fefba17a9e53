package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.store.StoreConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AuthOptionsTest {
  @TempDir Path directory;

  private static Invocation.Serve serve(String... args) throws UsageException {
    return (Invocation.Serve) CommandLine.parse(List.of(args), Map.of(), false);
  }

  @Test
  void tokensAreSimpleByDefault() throws UsageException {
    ServerConfig config = serve().config();

    assertThat(config.auth().jwt()).isNull();
    assertThat(config.store().simpleTokenTtl()).isEqualTo(Duration.ofMinutes(5));
    assertThat(config.auth().bcryptCost()).isEqualTo(10);
    assertThat(config.isOn(Flag.CLIENT_CERT_AUTH)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0, 300", "1, 1", "86400, 86400"})
  void tokenTtlIsInSeconds(String given, long seconds) throws UsageException {
    StoreConfig store = serve("--auth-token-ttl=" + given).config().store();

    assertThat(store.simpleTokenTtl()).isEqualTo(Duration.ofSeconds(seconds));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--auth-token-ttl=-1", "--auth-token-ttl=5s", "--auth-token-ttl=1000000001"})
  void invalidTokenTtlIsRejected(String flag) {
    assertThatThrownBy(() -> serve(flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--auth-token-ttl")
        .hasMessageContaining("a number of seconds");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--bcrypt-cost=3", "--bcrypt-cost=32", "--bcrypt-cost=x"})
  void bcryptCostOutOfRangeIsRejected(String flag) {
    assertThatThrownBy(() -> serve(flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--bcrypt-cost")
        .hasMessageContaining("a number from 4 to 31");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--auth-token=other",
        "--auth-token=simple,ttl=5m",
        "--auth-token=jwt,ttl",
        "--auth-token=jwt,ttl=1=2",
        "--auth-token=jwt,ttl=1m,ttl=2m"
      })
  void unknownTokenTypeOrMalformedOptionsAreRejected(String flag) {
    assertThatThrownBy(() -> serve(flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--auth-token")
        .hasMessageContaining("jwt,sign-method=");
  }

  @Test
  void jwtKeyIsLoadedAndUnknownOptionIsReported() throws IOException, UsageException {
    Path secret = Files.write(directory.resolve("secret"), new byte[32]);
    String flag = "--auth-token=jwt,sign-method=HS256,priv-key=" + secret + ",ttl=1h,odd=1";

    Invocation.Serve serve = serve(flag);

    assertThat(serve.config().auth().jwt()).isNotNull();
    assertThat(serve.notes()).anyMatch(note -> note.message().contains("unknown option: odd"));
  }

  @Test
  void errorMessageMentionsInvalidJwtOption() throws IOException {
    Path secret = Files.write(directory.resolve("secret"), new byte[32]);

    assertThatThrownBy(() -> serve("--auth-token=jwt"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--auth-token: sign-method must be one of");
    assertThatThrownBy(
            () -> serve("--auth-token=jwt,sign-method=HS256,priv-key=" + secret + ",ttl=soon"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("ttl must be a duration like");
  }

  @Test
  void bitnamisVariableSetsTheRootPassword() throws UsageException {
    Map<String, String> env = Map.of("ETCD_ROOT_PASSWORD", "secret");

    var serve = (Invocation.Serve) CommandLine.parse(List.of(), env, false);

    assertThat(serve.config().auth().rootPassword()).isEqualTo("secret");
    assertThat(serve.notes()).isEmpty();
    assertThatThrownBy(() -> CommandLine.parse(List.of("--follow=http://h:1"), env, false))
        .hasMessageStartingWith("ETCD_ROOT_PASSWORD and --follow");
  }
}
