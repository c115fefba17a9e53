package dev.rowan.dialects.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests libpq's environment variables and files, and their precedence. */
final class LibpqTest {
  @TempDir Path home;

  private Map<String, String> env(String variables) {
    Map<String, String> env = new HashMap<>(Map.of("HOME", home.toString()));
    for (String variable : variables.split(";", -1)) {
      String[] parts = variable.split("=", 2);
      env.put(parts[0], parts.length < 2 ? "" : parts[1]);
    }
    return env;
  }

  private Endpoint.Postgres parse(String url, String variables) {
    return (Endpoint.Postgres) Endpoint.parse(url, home, Map.of(), env(variables));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "postgres://|PGHOST=a,b;PGPORT=1;PGDATABASE=d|a:1,b:1/d",
        "postgres://h|PGHOST=a;PGPORT=1;PGDATABASE=|h:1/rowan",
        "postgres://h:2/db|PGHOST=a;PGPORT=1;PGDATABASE=d|h:2/db",
        "postgres://:2/db|PGHOST=/run/pg|/run/pg:2/db",
        "postgres://a,b/db|PGPORT=1|a,b/db",
        "postgres://h:2/db?port=3|PGPORT=1|h:3/db",
        "postgres:///db|PGHOSTADDR=192.0.2.1|192.0.2.1/db",
      })
  void variablesSupplyHostPortAndDatabaseMissingFromUrl(
      String url, String variables, String place) {
    assertThat(parse(url, variables)).hasToString("postgres://" + place);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "postgres://h/d|PGUSER=v|user|v",
        "postgres://u@h/d|PGUSER=v|user|u",
        "postgres://u:@h/d|PGPASSWORD=v|password|v",
        "postgres://u:p@h/d|PGPASSWORD=v|password|p",
        "postgres://h/d?password_file=/p|PGPASSWORD=v|password|",
        "postgres://h/d|PGAPPNAME=v|ApplicationName|v",
        "postgres://h/d?ApplicationName=u|PGAPPNAME=v|ApplicationName|u",
        "postgres://h/d|PGCONNECT_TIMEOUT=9|connectTimeout|9",
        "postgres://h/d|PGTARGETSESSIONATTRS=read-write|targetServerType|primary",
        "postgres://h/d?sslmode=disable|PGSSLMODE=require|sslmode|disable",
        "jdbc:postgresql://a,b/d|PGSSLMODE=verify-full|sslmode|verify-full",
        "jdbc:postgresql://h/d?ssl=true|PGSSLMODE=require|sslmode|verify-full",
        "postgres://h/d?ssl=true|PGSSLMODE=disable|sslmode|require",
        "postgres://h/d?ssl=false|PGSSLMODE=require|sslmode|require",
        "postgres://h/d?sslmode=require|PGSSLROOTCERT=/dev/null|sslmode|verify-ca",
        "postgres://h/d|PGSSLROOTCERT=system|sslmode|verify-full",
        "postgres://h/d|PGREQUIRESSL=1|sslmode|require",
        "postgres://h/d|PGSSLNEGOTIATION=direct|sslmode|require",
        "postgres://h/d|PGGSSENCMODE=require|gssEncMode|require",
      })
  void urlTakesPrecedenceOverVariables(
      String url, String variables, String property, String value) {
    assertThat(parse(url, variables).properties().get(property)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource({
    "verify-full, disable, verify-full",
    "require, disable, require",
    "require, verify-full, verify-full"
  })
  void stricterSslModeOfKineFlagAndVariableWins(String flag, String variable, String mode) {
    Endpoint parsed =
        Endpoint.parse(
            "postgres://h/d", home, Map.of("sslmode", flag), env("PGSSLMODE=" + variable));

    assertThat(((Endpoint.Postgres) parsed).properties()).containsEntry("sslmode", mode);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''|PGSSLMODE=verify_full|PGSSLMODE",
        "''|PGSSLMODE=require;PGSSLROOTCERT=/nowhere|PGSSLROOTCERT",
        "''|PGSSLMODE=require;PGSSLCRL=/dev/null|PGSSLCRL",
        "''|PGSSLMODE=verify-full;PGSSLCRL=/nowhere|PGSSLCRL",
        "''|PGSSLCERTMODE=require|PGSSLCERTMODE",
        "''|PGCHANNELBINDING=yes|PGCHANNELBINDING",
        "''|PGSSLMAXPROTOCOLVERSION=TLSv1.1|PGSSLMAXPROTOCOLVERSION",
        "''|PGMINPROTOCOLVERSION=3.2|PGMINPROTOCOLVERSION",
        "''|PGTARGETSESSIONATTRS=standby|PGTARGETSESSIONATTRS",
        "''|PGPORT=tcp://10.0.0.1:5432|PGPORT",
        "''|PGSERVICE=none|PGSERVICE=none",
        "?sslmode=disable|PGSSLNEGOTIATION=direct|too weak",
        "?sslfactory=org.postgresql.ssl.NonValidatingFactory|PGSSLMODE=verify-full|PGSSLMODE",
        "?sslfactory=a.B&sslmode=require|PGSSLROOTCERT=/dev/null|PGSSLROOTCERT",
      })
  void variableThatCannotBeHonouredIsRejected(String query, String variables, String named) {
    assertThatThrownBy(() -> parse("postgres://h/d" + query, variables))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(named);
  }

  @Test
  void byteOrderMarkAndTrailingNewlineAreStrippedFromVariables() {
    assertThat(parse("\uFEFFpostgres://h/d\r\n", "PGPASSWORD=\uFEFF p \r\n").properties())
        .containsEntry("password", " p ");
  }

  @Test
  void defaultCaFileEnablesCertificateVerification() throws IOException {
    Path root = Files.createDirectory(home.resolve(".postgresql")).resolve("root.crt");
    Files.createFile(root);

    assertThat(parse("postgres://h/d", "PGSSLMODE=require").properties())
        .containsEntry("sslmode", "verify-ca")
        .containsEntry("sslrootcert", root.toString());
  }

  @Test
  void caFileWithoutCertificateVerificationProducesWarning() {
    assertThat(parse("postgres://h/d", "PGSSLROOTCERT=/dev/null").warnings())
        .singleElement()
        .asString()
        .contains("PGSSLROOTCERT", "verify-full");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void serviceFileOverridesVariablesButNotUrl(Charset encoding) throws IOException {
    String text = "\uFEFF[s]\r\n# note\r\nhost=a\r\n port = 1 \r\npassword=p=#\r\n[t]\r\nuser=t";
    Files.write(home.resolve(".pg_service.conf"), text.getBytes(encoding));

    Endpoint.Postgres parsed = parse("postgres://:2/d", "PGSERVICE=s;PGHOST=b;PGUSER=v");

    assertThat(parsed)
        .isEqualTo(new Endpoint.Postgres("a:2", "d", Map.of("user", "v", "password", "p=#")));
  }

  @Test
  void errorForMalformedServiceFileDoesNotQuoteItsContent() throws IOException {
    Path file = Files.writeString(home.resolve("services"), "[s]\npassword=\ns3cret\n");

    assertThatThrownBy(() -> parse("postgres://h/d?service=s", "PGSERVICEFILE=" + file))
        .hasMessage("line 3 of " + file + " is not in the form name=value");
  }

  @Test
  void kineEndpointIgnoresPgDatabaseVariable() {
    Map<String, String> env = env("PGDATABASE=d;PGHOST=h");

    assertThat(KineEndpoint.parse("postgres:///", home, env))
        .hasToString("postgres://h/kubernetes");
    assertThat(KineEndpoint.of("postgres:///", parse("postgres:///", "PGDATABASE=d;PGHOST=h")))
        .hasToString("postgres://h/kubernetes");
  }
}
