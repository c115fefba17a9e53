package dev.rowan.backup.bucket;

import com.google.common.base.Strings;
import dev.rowan.backup.bucket.BucketException.Kind;
import java.util.Set;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The meaning of an error response. Servers with S3's API differ in their statuses and codes. */
record S3Answer(int status, String code, String text) {
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int NOT_IMPLEMENTED = 501;

  private static final Set<String> BAD_CREDENTIALS =
      Set.of("InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken");

  /** Errors that pass, although their status blames the client. */
  private static final Set<String> TEMPORARY_CODES =
      Set.of("SlowDown", "RequestTimeout", "OperationAborted", "TooManyRequests");

  /**
   * R2 answers ObjectLockedByBucketPolicy, and Google RetentionPolicyNotMet or
   * ObjectUnderActiveHold. Others use a general code, and name Object Lock or WORM in the text.
   */
  private static final Pattern LOCK =
      Pattern.compile("(?i)object ?lock|\\bWORM\\b|RetentionPolicy|ActiveHold|immutab|MaxVersions");

  static S3Answer of(S3Exception e) {
    AwsErrorDetails details = e.awsErrorDetails();
    return new S3Answer(
        e.statusCode(),
        Strings.nullToEmpty(details == null ? null : details.errorCode()),
        Strings.nullToEmpty(details == null ? null : details.errorMessage()));
  }

  Kind kind() {
    if (status >= HttpStatusCode.INTERNAL_SERVER_ERROR
        || status == HttpStatusCode.THROTTLING
        || status == HttpStatusCode.REQUEST_TIMEOUT
        || TEMPORARY_CODES.contains(code)) {
      return Kind.TEMPORARY;
    }
    return LOCK.matcher(code + " " + text).find() ? Kind.LOCKED : Kind.REFUSED;
  }

  /**
   * Whether an object or an upload doesn't exist. Google answers a deletion so, and AWS doesn't.
   */
  boolean isAbsent() {
    return status == HttpStatusCode.NOT_FOUND && !lacksBucket();
  }

  /** Whether a conditional write has found the object, or another write of it. */
  boolean isTaken() {
    return status == CONFLICT || status == PRECONDITION_FAILED || kind() == Kind.LOCKED;
  }

  boolean isUnsupported() {
    return status == NOT_IMPLEMENTED;
  }

  private boolean lacksBucket() {
    return code.equals("NoSuchBucket");
  }

  /**
   * Describes the error for an operator.
   *
   * @param call the permission that the call needs, and its object
   */
  String explain(String call, String bucket) {
    String answer = " (" + (status + " " + code + " " + text).strip() + ")";
    if (BAD_CREDENTIALS.contains(code)) {
      return "S3 rejects the credentials" + answer;
    }
    if (lacksBucket()) {
      return "there is no bucket " + bucket + ": create it" + answer;
    }
    boolean denied =
        status == HttpStatusCode.FORBIDDEN && (code.isEmpty() || code.equals("AccessDenied"));
    return denied && kind() != Kind.LOCKED
        ? "the credentials lack the permission " + call + answer
        : call + " failed" + answer;
  }
}
