package dev.rowan.net.grpc;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import io.grpc.InternalMetadata;
import io.grpc.InternalMetadata.TrustedAsciiMarshaller;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Rejects a call whose {@code client-api-version} is not valid UTF-8 (C-7), as etcd does. The
 * header is read as raw bytes, because gRPC's own ASCII decoding replaces invalid bytes.
 *
 * <p>etcd also checks the {@code hasleader} header, which is handled by {@link CallGate}.
 */
final class ClientVersionCheck implements ServerInterceptor {
  private static final Metadata.Key<byte[]> VERSION =
      InternalMetadata.keyOf("client-api-version", new Bytes());

  private static final class Bytes implements TrustedAsciiMarshaller<byte[]> {
    @Override
    public byte[] toAsciiString(byte[] value) {
      return value;
    }

    @Override
    public byte[] parseAsciiString(byte[] serialized) {
      return serialized;
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    byte[] version = headers.get(VERSION);
    if (version == null || isAscii(version) || ByteString.copyFrom(version).isValidUtf8()) {
      return next.startCall(call, headers);
    }
    call.close(EtcdError.CLIENT_VERSION.status(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static boolean isAscii(byte[] version) {
    for (byte b : version) {
      if (b < 0) {
        return false;
      }
    }
    return true;
  }
}
