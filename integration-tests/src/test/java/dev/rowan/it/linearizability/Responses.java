package dev.rowan.it.linearizability;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.ResponseOp;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import io.grpc.Status;

/** Helpers that extract the information common to all API responses. */
final class Responses {
  private Responses() {}

  /** Returns whether a learner rejected the request, in which case the request had no effect. */
  static boolean isLearnerRejection(Status status) {
    return status.getCode() == Status.Code.FAILED_PRECONDITION
        && "etcdserver: rpc not supported for learner".equals(status.getDescription());
  }

  /** Returns the revision in a response's header. */
  static long revision(Message response) {
    return ((ResponseHeader) response.getField(header(response))).getRevision();
  }

  /** Removes the header fields that differ between servers. Only the revision remains. */
  static Message normalize(Message response) {
    ResponseHeader header = ResponseHeader.newBuilder().setRevision(revision(response)).build();
    return response.toBuilder().setField(header(response), header).build();
  }

  private static FieldDescriptor header(Message response) {
    return response.getDescriptorForType().findFieldByName("header");
  }

  /**
   * Returns whether the response shows that a key was written. A LeaseRevoke response never shows
   * this.
   */
  static boolean wrote(Message response) {
    return switch (response) {
      case PutResponse ignored -> true;
      case DeleteRangeResponse delete -> delete.getDeleted() > 0;
      case TxnResponse txn -> txn.getResponsesList().stream().anyMatch(Responses::wrote);
      default -> false;
    };
  }

  private static boolean wrote(ResponseOp response) {
    return response.hasResponsePut() || response.getResponseDeleteRange().getDeleted() > 0;
  }
}
