package dev.rowan.features.mirror.source;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.store.MirrorStore;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;

/**
 * Parses watch responses, and splits large ones into fragments while parsing. This way the heap
 * holds only one fragment at a time, even when a catch-up response contains a gigabyte of events.
 *
 * @param bytesMax the heap for a fragment's events, unless it contains only one event
 * @param earlier receives all fragments except the last, which is returned as the parsed response
 */
record ResponseSplitter(long bytesMax, Consumer<WatchResponse> earlier)
    implements MethodDescriptor.Marshaller<WatchResponse> {
  @Override
  public InputStream stream(WatchResponse response) {
    return response.toByteString().newInput();
  }

  /**
   * Parses a response. This relies on encoders writing fields in field number order, so that the
   * events come last.
   */
  @Override
  public WatchResponse parse(InputStream content) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(content);
      WatchResponse.Builder response = WatchResponse.newBuilder();
      long bytes = 0;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) != WatchResponse.EVENTS_FIELD_NUMBER) {
          response.mergeFrom(field(in, tag));
          continue;
        }
        if (bytes >= bytesMax) {
          boolean continued = response.getFragment();
          earlier.accept(response.setFragment(true).build());
          response.clearEvents().setFragment(continued);
          bytes = 0;
        }
        Event event = in.readMessage(Event.parser(), ExtensionRegistryLite.getEmptyRegistry());
        response.addEvents(event);
        bytes += event.getSerializedSize() + MirrorStore.EVENT_BYTES;
      }
      return response.build();
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("malformed watch response")
          .withCause(e)
          .asRuntimeException();
    }
  }

  private static ByteString field(CodedInputStream in, int tag) throws IOException {
    UnknownFieldSet.Builder one = UnknownFieldSet.newBuilder();
    one.mergeFieldFrom(tag, in);
    return one.build().toByteString();
  }
}
