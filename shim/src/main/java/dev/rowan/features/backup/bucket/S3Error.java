package dev.rowan.features.backup.bucket;

import com.google.common.base.Strings;
import dev.rowan.features.backup.bucket.BucketException.Kind;
import java.util.Set;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Interprets an S3 error response. S3-compatible servers differ in the statuses and error codes
 * that they return.
 */
record S3Error(int status, String code, String text) {
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int NOT_IMPLEMENTED = 501;

  private static final Set<String> BAD_CREDENTIALS =
      Set.of("InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken");

  /** The error codes that are temporary, even though their HTTP status indicates a client error. */
  private static final Set<String> TEMPORARY_CODES =
      Set.of("SlowDown", "RequestTimeout", "OperationAborted", "TooManyRequests");

  /**
   * Matches the errors for a locked object. R2 returns ObjectLockedByBucketPolicy, and Google
   * returns RetentionPolicyNotMet or ObjectUnderActiveHold. Other servers use a generic code and
   * mention Object Lock or WORM in the message.
   */
  private static final Pattern LOCK =
      Pattern.compile("(?i)object ?lock|\\bWORM\\b|RetentionPolicy|ActiveHold|immutab|MaxVersions");

  static S3Error of(S3Exception e) {
    AwsErrorDetails details = e.awsErrorDetails();
    return new S3Error(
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
   * Returns whether the object or upload doesn't exist. Google returns this error for the deletion
   * of a missing object, whereas AWS doesn't.
   */
  boolean isAbsent() {
    return status == HttpStatusCode.NOT_FOUND && !lacksBucket();
  }

  /**
   * Returns whether a conditional write failed because the object already exists or is being
   * written concurrently.
   */
  boolean isConflict() {
    return status == CONFLICT || status == PRECONDITION_FAILED || kind() == Kind.LOCKED;
  }

  /** Returns whether the server lacks a feature. Alibaba Cloud reports that with status 400. */
  boolean isUnsupported() {
    return status == NOT_IMPLEMENTED || code.equals("NotImplemented");
  }

  private boolean lacksBucket() {
    return code.equals("NoSuchBucket");
  }

  /**
   * Describes the error for an operator.
   *
   * @param call the permission that the call needs, and the object that it accesses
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
