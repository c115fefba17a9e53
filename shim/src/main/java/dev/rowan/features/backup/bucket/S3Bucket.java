package dev.rowan.features.backup.bucket;

import com.google.common.base.Strings;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.common.io.ByteSource;
import dev.rowan.net.tls.ReloadingValue;
import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/**
 * A bucket in S3 or on an S3-compatible server. Only this class, {@code S3Error} and the HTTP
 * client load the AWS SDK.
 */
final class S3Bucket implements Bucket {
  /** The part size for multipart uploads, which are used for objects larger than this. */
  private static final long PART_BYTES = 16L << 20;

  /** The maximum number of parts that S3 allows in one object. */
  private static final int PARTS_MAX = 10_000;

  /**
   * The time limit for one request. It aborts an upload if the server has stopped reading.
   * Uploading one part within this limit requires 0.5 Mbit/s.
   */
  private static final Duration REQUEST_MAX = Duration.ofMinutes(5);

  private static final int PARTIAL_CONTENT = 206;

  // S3 verifies an upload against its MD5 checksum, and buckets with Object Lock require that
  // checksum.
  @SuppressWarnings("deprecation")
  private static final HashFunction MD5 = Hashing.md5();

  /**
   * The maximum number of consecutive retries of a throttled request in a command-line tool. Each
   * retry comes after the SDK's own retries and a pause.
   */
  private static final int THROTTLED_MAX = 10;

  private static final Duration THROTTLED_PAUSE = Duration.ofSeconds(2);

  private final AtomicInteger throttled = new AtomicInteger();
  private volatile boolean retryThrottled;
  private final BucketConfig.S3 config;
  private final String bucket;
  private final @Nullable ServerSideEncryption encryption;
  private volatile @Nullable ReloadingValue<S3Client> client;

  S3Bucket(BucketConfig.S3 config) {
    this.config = config;
    this.bucket = config.bucket();
    this.encryption = config.kmsKeyId() == null ? null : ServerSideEncryption.AWS_KMS;
  }

  /**
   * Returns the client. It is built on first use, because resolving the region may block, and again
   * whenever the CA file changes.
   */
  private synchronized S3Client client() throws IOException {
    ReloadingValue<S3Client> built = client;
    if (built == null) {
      try {
        built = new ReloadingValue<>(Stream.ofNullable(config.caFile()).toList(), this::newClient);
      } catch (GeneralSecurityException e) {
        throw new IOException(e.getMessage(), e);
      }
      client = built;
    }
    return built.current();
  }

  private S3Client newClient() throws IOException, GeneralSecurityException {
    Path authorities = config.caFile();
    var http = new AwsHttp.Builder(authorities == null ? null : PemFiles.trustManager(authorities));
    return S3Client.builder()
        .region(region())
        .crossRegionAccessEnabled(config.endpoint() == null)
        .endpointOverride(config.endpoint())
        .forcePathStyle(config.pathStyle())
        .credentialsProvider(
            DefaultCredentialsProvider.builder()
                .profileFile(ProfileFileSupplier.defaultSupplier())
                .build())
        .httpClientBuilder(http)
        .overrideConfiguration(each -> each.apiCallAttemptTimeout(REQUEST_MAX))
        // Servers other than AWS reject the SDK's default checksums and chunked encoding.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(each -> each.chunkedEncodingEnabled(false))
        .build();
  }

  /**
   * Resolves the region. With a custom endpoint, the region in which this host runs is irrelevant
   * and is not looked up.
   */
  private Region region() {
    AwsRegionProviderChain sources =
        config.endpoint() == null
            ? new DefaultAwsRegionProviderChain()
            : new AwsRegionProviderChain(
                new SystemSettingsRegionProvider(), new AwsProfileRegionProvider());
    try {
      return sources.getRegion();
    } catch (SdkClientException e) {
      return Region.US_EAST_1;
    }
  }

  private interface Call<T> {
    T with(S3Client s3, String key) throws IOException;
  }

  /**
   * Runs an S3 call, and translates its failures.
   *
   * @param permission the permission that the call needs, as it is named in an access policy
   */
  private <T> T call(String permission, String name, Call<T> call) throws BucketException {
    String key = config.prefix() + name;
    String what = "s3:" + permission + " on s3://" + bucket + "/" + key;
    try {
      return callWithRetries(call, key);
    } catch (S3Exception e) {
      S3Error answer = S3Error.of(e);
      throw new BucketException(answer.explain(what, bucket), e, answer.kind());
    } catch (BucketException e) {
      throw e;
    } catch (SdkException | IOException | UncheckedIOException e) {
      throw new BucketException(
          explain(String.valueOf(e.getMessage()), what), e, BucketException.Kind.TEMPORARY);
    }
  }

  private <T> T callWithRetries(Call<T> call, String key) throws IOException {
    while (true) {
      try {
        T result = call.with(client(), key);
        throttled.set(0);
        return result;
      } catch (S3Exception e) {
        if (!retryThrottled
            || S3Error.of(e).kind() != BucketException.Kind.TEMPORARY
            || throttled.incrementAndGet() > THROTTLED_MAX) {
          throw e;
        }
      }
      try {
        Thread.sleep(THROTTLED_PAUSE);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
    }
  }

  @Override
  public void retryWhenThrottled() {
    retryThrottled = true;
  }

  private String explain(String error, String what) {
    if (error.startsWith("Unable to load credentials")) {
      return "there are no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or"
          + " use another provider in the default AWS credential chain. "
          + error.replaceFirst("(?s)^.*? : \\[", "[");
    }
    String advice = "";
    if (error.contains("PKIX")) {
      advice = ". Specify the server's CA with --backup-s3-ca-file";
    } else if (error.contains("UnknownHost") && !config.pathStyle()) {
      advice =
          ". If the server does not have a host name for each bucket, set "
              + "--backup-s3-path-style";
    }
    String server = config.endpoint() == null ? "S3" : config.endpoint().toString();
    return "a request to " + server + " failed (" + what + "): " + error + advice;
  }

  @Override
  public void put(String name, ByteSource content) throws BucketException {
    var _ =
        call(
            "PutObject",
            name,
            (s3, key) ->
                content.size() > PART_BYTES
                    ? putParts(s3, key, content)
                    : s3.putObject(request(key, content).build(), body(content)));
  }

  @Override
  public void putIfAbsent(String name, ByteSource content) throws BucketException {
    var _ =
        call(
            "PutObject",
            name,
            (s3, key) -> {
              try {
                return s3.putObject(request(key, content).ifNoneMatch("*").build(), body(content));
              } catch (S3Exception e) {
                S3Error answer = S3Error.of(e);
                if (answer.isUnsupported()) {
                  return s3.putObject(request(key, content).build(), body(content));
                }
                if (answer.isConflict()) {
                  return e;
                }
                throw e;
              }
            });
  }

  private PutObjectRequest.Builder request(String key, ByteSource content) throws IOException {
    return PutObjectRequest.builder()
        .bucket(bucket)
        .key(key)
        .contentMD5(md5(content))
        .serverSideEncryption(encryption)
        .ssekmsKeyId(config.kmsKeyId());
  }

  private static String md5(ByteSource content) throws IOException {
    return Base64.getEncoder().encodeToString(content.hash(MD5).asBytes());
  }

  private static RequestBody body(ByteSource content) throws IOException {
    return RequestBody.fromContentProvider(
        () -> {
          try {
            return content.openBufferedStream();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        content.size(),
        "application/octet-stream");
  }

  private Object putParts(S3Client s3, String key, ByteSource content) throws IOException {
    String upload =
        s3.createMultipartUpload(each ->
                each.bucket(bucket)
                    .key(key)
                    .serverSideEncryption(encryption)
                    .ssekmsKeyId(config.kmsKeyId()))
            .uploadId();
    try {
      long partBytes = Math.max(PART_BYTES, Math.ceilDiv(content.size(), PARTS_MAX));
      List<CompletedPart> parts = new ArrayList<>();
      for (long from = 0; from < content.size(); from += partBytes) {
        ByteSource part = content.slice(from, partBytes);
        int number = parts.size() + 1;
        UploadPartRequest request =
            UploadPartRequest.builder()
                .bucket(bucket)
                .key(key)
                .uploadId(upload)
                .partNumber(number)
                .contentMD5(md5(part))
                .build();
        String tag = s3.uploadPart(request, body(part)).eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      }
      return s3.completeMultipartUpload(each ->
          each.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
    } catch (SdkException | IOException e) {
      try {
        abort(s3, key, upload);
      } catch (SdkException notAborted) {
        e.addSuppressed(notAborted);
      }
      throw e;
    }
  }

  private void abort(S3Client s3, String key, String upload) {
    s3.abortMultipartUpload(each -> each.bucket(bucket).key(key).uploadId(upload));
  }

  @Override
  public @Nullable InputStream get(String name, long from) throws BucketException {
    return this.<Optional<InputStream>>call(
            "GetObject",
            name,
            (s3, key) -> {
              try {
                return Optional.of(open(s3, key, from));
              } catch (NoSuchKeyException e) {
                return Optional.empty();
              }
            })
        .orElse(null);
  }

  private InputStream open(S3Client s3, String key, long from) throws IOException {
    String range = from == 0 ? null : "bytes=" + from + "-";
    var content = s3.getObject(each -> each.bucket(bucket).key(key).range(range));
    if (content.response().sdkHttpResponse().statusCode() != PARTIAL_CONTENT) {
      content.skipNBytes(from);
    }
    return content;
  }

  /**
   * Checks that a response really is a listing of the bucket. The SDK parses any document as an
   * empty listing, even a server's list of buckets.
   */
  private void checkListing(ListObjectsV2Response page) throws BucketException {
    // For an access point alias, the response contains the bucket's real name instead of the alias.
    boolean alias = bucket.endsWith("-s3alias") || bucket.endsWith("--ol-s3");
    if (page.name() == null || !(alias || page.name().equals(bucket))) {
      throw new BucketException(
          ("the server's response is not a listing of the bucket %s. Check "
                  + "--backup-s3-endpoint%s")
              .formatted(bucket, config.pathStyle() ? "" : ", and set --backup-s3-path-style"),
          null);
    }
    if (Boolean.TRUE.equals(page.isTruncated())
        && Strings.isNullOrEmpty(page.nextContinuationToken())) {
      throw new BucketException(
          "the server has truncated a listing of the bucket %s without a continuation token. Rowan needs ListObjectsV2: upgrade the server"
              .formatted(bucket),
          null);
    }
  }

  @Override
  public List<Entry> list(String directory) throws BucketException {
    return call(
        "ListBucket",
        directory,
        (s3, prefix) -> {
          List<Entry> entries = new ArrayList<>();
          int skipped = prefix.length();
          var request = ListObjectsV2Request.builder().bucket(bucket).prefix(prefix).delimiter("/");
          for (ListObjectsV2Response page : s3.listObjectsV2Paginator(request.build())) {
            checkListing(page);
            page.contents()
                .forEach(
                    each -> entries.add(new Entry(each.key().substring(skipped), each.size())));
            page.commonPrefixes()
                .forEach(each -> entries.add(new Entry(each.prefix().substring(skipped), 0)));
          }
          return entries;
        });
  }

  /**
   * Deletes a single object. Batch deletes aren't used, because different servers require different
   * checksums for them.
   */
  @Override
  public void delete(String name) throws BucketException {
    remove(
        "DeleteObject", name, (s3, key) -> s3.deleteObject(each -> each.bucket(bucket).key(key)));
  }

  /** Runs a removal call, treating it as successful if the target doesn't exist. */
  private void remove(String permission, String name, Call<Object> removal) throws BucketException {
    try {
      var _ = call(permission, name, removal);
    } catch (BucketException e) {
      if (!(e.getCause() instanceof S3Exception answer && S3Error.of(answer).isAbsent())) {
        throw e;
      }
    }
  }

  @Override
  public void abortUploads(String directory) throws BucketException {
    List<MultipartUpload> uploads =
        call(
            "ListBucketMultipartUploads",
            directory,
            (s3, prefix) ->
                s3
                    .listMultipartUploads(
                        ListMultipartUploadsRequest.builder().bucket(bucket).prefix(prefix).build())
                    .uploads()
                    .stream()
                    .filter(upload -> upload.key().startsWith(prefix))
                    .toList());
    for (MultipartUpload upload : uploads) {
      remove(
          "AbortMultipartUpload",
          directory,
          (s3, _) -> {
            abort(s3, upload.key(), upload.uploadId());
            return upload;
          });
    }
  }

  @Override
  public void close() {
    ReloadingValue<S3Client> built = client;
    if (built != null) {
      built.current().close();
    }
  }
}
