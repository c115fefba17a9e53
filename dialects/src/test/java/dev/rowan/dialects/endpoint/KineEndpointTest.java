package dev.rowan.dialects.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KineEndpointTest {
  @ParameterizedTest
  @CsvSource({
    "mysql://u:p@tcp(h:3306)/, mysql://h:3306/kubernetes",
    "mysql://u:p@tcp(h:3306)/?tls=true, mysql://h:3306/kubernetes",
    "mysql://rowan:rowan@tcp(rowan)/rowan?tls=true, mysql://rowan/rowan",
    "mysql://u:p@tcp(h:3306)/k3s, mysql://h:3306/k3s",
    "postgres://rowan:rowan@rowan:5432, postgres://rowan:5432/kubernetes",
    "postgres://rowan?user=u, postgres://rowan/kubernetes",
    "postgres://u:p@h:5432/?sslmode=disable, postgres://h:5432/kubernetes",
    "postgres://u:p@h:5432/rowan, postgres://h:5432/rowan",
    "postgres://u:p@h/K3S, postgres://h/k3s",
    "postgres://u:p@h/?dbname=K3S, postgres://h/K3S",
    "mysql://u:p@tcp(h:3306)/K3S, mysql://h:3306/K3S",
    "sqlite:///var/state.db, /var/state.db"
  })
  void databaseIsTheOneThatKineUses(String endpoint, String name) {
    assertThat(KineEndpoint.parse(endpoint, Path.of("."))).hasToString(name);
  }

  @ParameterizedTest
  @CsvSource({
    "postgres://, postgres://postgres:postgres@localhost/kubernetes",
    "postgresql://, postgres://postgres:postgres@localhost/kubernetes",
    "mysql://, mysql://root@127.0.0.1/kubernetes"
  })
  void aSchemeAloneHasKinesDefaults(String scheme, String endpoint) {
    assertThat(KineEndpoint.parse(scheme, Path.of(".")))
        .isEqualTo(Endpoint.parse(endpoint, Path.of(".")));
  }

  @ParameterizedTest
  @CsvSource({
    "DIR/a%20b.db?_journal=WAL, a%20b.db",
    "file:DIR/a%20b.db, a b.db",
    "file:DIR/s.db#x, s.db",
    "DIR/only%20decoded.db, only decoded.db"
  })
  void fileIsTheOneThatKineHasWritten(String url, String name, @TempDir Path directory)
      throws IOException {
    Path file = Files.createFile(directory.resolve(name));

    assertThat(
            KineEndpoint.parse("sqlite://" + url.replace("DIR", directory.toString()), directory))
        .isEqualTo(new Endpoint.Sqlite(file));
  }

  @ParameterizedTest
  @CsvSource({
    "u:p@(h:3307)/db, u:p@tcp(h:3307)/db",
    "(h)/db?tls=false, tcp(h)/db?tls=false",
    "u:p%41@tcp/db, u:p%41@tcp(localhost)/db",
    "u@unix/db, u@unix(/tmp/mysql.sock)/db",
    "u@tcp(:3307)/db, u@tcp(localhost:3307)/db",
    "u@tcp(::1)/db, u@tcp([::1])/db",
    "u@tcp.example.com/db, u@tcp(tcp.example.com)/db"
  })
  void networkOrAddressMayBeOmittedAsInGosDriver(String spelling, String complete) {
    assertThat(KineEndpoint.parse("mysql://" + spelling, Path.of(".")))
        .isEqualTo(Endpoint.parse("mysql://" + complete, Path.of(".")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "options=-c+work_mem%3D8MB+--jit%3Doff | options=-c%20work_mem=8MB%20--jit=off",
        "options=-c+DateStyle%3DISO%2C%5C+DMY | options=-c%20DateStyle=ISO,%5C%20DMY",
        "options=-c+TimeZone%3DGMT%2B5 | options=-c%20TimeZone=GMT%2B5",
        "user=a+b&password=c+d | user=a%2Bb&password=c%2Bd"
      })
  void plusSignIsASpaceOnlyWhereItSeparatesArguments(String spelling, String encoded) {
    assertThat(KineEndpoint.parse("postgres://h/db?" + spelling, Path.of(".")))
        .isEqualTo(Endpoint.parse("postgres://h/db?" + encoded, Path.of(".")));
  }
}
