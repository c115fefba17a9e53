package dev.rowan.server.status;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.pem.PemFiles;
import dev.rowan.proto.rowanpb.CertificateStatus;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.host.Clock;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors when the server's certificate files expire: its own certificates, those that it presents
 * to other servers, and the CAs that it trusts. The files are read at each call, so callers must be
 * allowed to block. Thread-safe.
 */
public final class Certificates {
  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

  /**
   * How often to log a warning about a certificate that has a problem, such as an approaching
   * expiry.
   */
  public static final Duration WARNING_PERIOD = Duration.ofHours(1);

  private final List<Source> sources = new ArrayList<>();
  private final Clock clock;

  /** The last good content of each file, which stays in use if the file becomes unusable. */
  private final Map<Source, CertificateStatus> loaded = new ConcurrentHashMap<>();

  /**
   * A certificate file.
   *
   * @param key the file with the certificate's key; null if it isn't checked
   */
  private record Source(String flag, Path file, @Nullable Path key, boolean authorities) {}

  /**
   * @param peers the TLS settings of a quorum member, or null
   */
  public Certificates(ServerConfig config, @Nullable PeerTlsConfig peers, Clock clock) {
    this.clock = clock;
    if (config.tls() != null) {
      add(config.tls(), Flag.AUTO_TLS, Flag.CERT_FILE, Flag.TRUSTED_CA_FILE);
    }
    if (peers != null) {
      add(peers.own(), Flag.PEER_AUTO_TLS, Flag.PEER_CERT_FILE, Flag.PEER_TRUSTED_CA_FILE);
      if (!peers.callCertFile().equals(peers.own().certFile())) {
        addChain(Flag.PEER_CLIENT_CERT_FILE.dashed(), peers.callCertFile(), peers.callKeyFile());
      }
    }
    MirrorConfig follow = config.follow();
    if (follow != null) {
      addChain(Flag.FOLLOW_CERT.dashed(), follow.cert(), follow.key());
      addAuthorities(Flag.FOLLOW_CACERT.dashed(), follow.caCert());
    }
    BackupConfig backup = config.backup();
    if (backup != null && backup.archive().bucket() instanceof BucketConfig.S3 s3) {
      addAuthorities(Flag.BACKUP_S3_CA_FILE.dashed(), s3.caFile());
    }
    if (config.endpoint() instanceof Endpoint.Server database) {
      addChain("sslcert", existing(database.certificateFile()), null);
      addAuthorities("sslrootcert", existing(database.authoritiesFile()));
    }
  }

  /**
   * Returns the file that a database option such as sslrootcert names, or null if the option is
   * unset or isn't an existing file, like the value "system".
   */
  private static @Nullable Path existing(@Nullable String name) {
    return name != null && new File(name).isFile() ? Path.of(name) : null;
  }

  private void add(TlsConfig tls, Flag generated, Flag certificate, Flag authorities) {
    addChain(
        (tls.selfSigned() == null ? certificate : generated).dashed(),
        tls.certFile(),
        tls.keyFile());
    addAuthorities(authorities.dashed(), tls.clients().trustedCaFile());
  }

  private void addChain(String flag, @Nullable Path file, @Nullable Path key) {
    if (file != null) {
      sources.add(new Source(flag, file, key, false));
    }
  }

  private void addAuthorities(String flag, @Nullable Path file) {
    if (file != null) {
      sources.add(new Source(flag, file, null, true));
    }
  }

  /**
   * Returns the validity of each file. A file that has never been readable is omitted, because the
   * component that uses the file reports the error.
   */
  List<CertificateStatus> read() {
    List<CertificateStatus> all = new ArrayList<>();
    for (Source source : sources) {
      try {
        CertificateStatus status = read(source);
        loaded.put(source, status);
        all.add(status);
      } catch (IOException | GeneralSecurityException e) {
        CertificateStatus before = loaded.get(source);
        if (before != null) {
          all.add(before.toBuilder().setUnusable(true).build());
        }
      }
    }
    return all;
  }

  private static CertificateStatus read(Source source)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> certificates =
        source.key == null
            ? PemFiles.certificates(source.file)
            : PemFiles.keyPair(source.file, source.key).chain();
    Comparator<X509Certificate> byExpiry = Comparator.comparing(X509Certificate::getNotAfter);
    // A CA bundle often contains an expired CA as well as its successor, so use the bundle's latest
    // expiry.
    X509Certificate decisive =
        source.authorities
            ? Collections.max(certificates, byExpiry)
            : Collections.min(certificates, byExpiry);
    return CertificateStatus.newBuilder()
        .setFlag(source.flag)
        .setSubject(decisive.getSubjectX500Principal().getName())
        .setNotBeforeMs(decisive.getNotBefore().toInstant().toEpochMilli())
        .setNotAfterMs(decisive.getNotAfter().toInstant().toEpochMilli())
        .build();
  }

  /** Logs a warning for each certificate that needs attention. */
  public void warn() {
    for (CertificateStatus certificate : read()) {
      Problems.of(certificate, clock.millis())
          .ifPresent(problem ->
              LOG.atWarn()
                  .addKeyValue("problem", problem.getSummary())
                  .addKeyValue("remedy", problem.getNextStep())
                  .log("a certificate needs attention"));
    }
  }

  /** Registers the metrics. Must be called only once. */
  public void register(PrometheusRegistry registry) {
    gauge(
        registry,
        "rowan_certificate_expiry_timestamp_seconds",
        "Time at which the certificate file expires.",
        certificate -> certificate.getNotAfterMs() / 1000.0);
    gauge(
        registry,
        "rowan_certificate_renewal_due",
        "1 if the certificate file has expired or is about to, else 0.",
        certificate -> Problems.isRenewalDue(certificate, clock.millis()) ? 1 : 0);
  }

  private void gauge(
      PrometheusRegistry registry,
      String name,
      String help,
      ToDoubleFunction<CertificateStatus> value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames("flag")
        .callback(
            gauge -> read().forEach(each -> gauge.call(value.applyAsDouble(each), each.getFlag())))
        .register(registry);
  }
}
