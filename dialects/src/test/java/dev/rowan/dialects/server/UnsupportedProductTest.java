package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class UnsupportedProductTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CockroachDB | CockroachDB CCL v25.2.1 (x86_64-pc-linux-gnu, built 2025/06/02 10:00:00)",
        "YugabyteDB | {server_version=15.12-YB-2025.1.0.0-b0}",
        "Aurora DSQL | abcdefghij0123456789.dsql.us-east-1.on.aws:5432",
        "Aurora DSQL | abcdefghij0123456789.dsql-fnh4.eu-west-1.on.aws",
        "Spanner | {server_version=14.1, session_authorization=PGAdapter}",
        "Vitess | 8.0.40-Vitess",
        "Vitess | 8.0.23-PlanetScale"
      })
  void productIsRefusedByName(String product, String identification) {
    assertThatThrownBy(() -> UnsupportedProduct.check(identification))
        .hasMessageStartingWith("the server is " + product + ",");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PostgreSQL 18.1 (Debian 18.1-1.pgdg13+1) on x86_64-pc-linux-gnu",
        "shop.cluster-abc.us-east-1.rds.amazonaws.com:5432",
        "aws-1.pg.psdb.cloud",
        "db1-planetscale.example.com",
        "8.0.11-TiDB-v8.5.1"
      })
  void otherServersAreAccepted(String identification) {
    assertThatCode(() -> UnsupportedProduct.check(identification)).doesNotThrowAnyException();
  }
}
