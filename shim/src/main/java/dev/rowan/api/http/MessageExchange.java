package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A call with a single request message, which is the first JSON object in the body. The call starts
 * once the whole body has arrived. Even an invalid request is read completely before it is
 * rejected, so that the client can reuse the connection.
 */
final class MessageExchange extends GatewayExchange {
  private @Nullable Status rejection;

  MessageExchange(
      Gateway gateway,
      MethodDescriptor<Message, Message> method,
      CallHeaders headers,
      Responder responder) {
    super(gateway, method, headers, responder);
  }

  @Override
  public void body(ByteBuf piece) {
    if (rejection == null && !replies.done()) {
      try {
        objects.add(piece);
      } catch (StatusException e) {
        rejection = e.getStatus();
        objects.clear();
      }
    }
    responder.requestNextChunk();
  }

  @Override
  public void bodyEnd() {
    if (rejection != null) {
      replies.fail(rejection);
    } else if (!replies.done()) {
      try {
        objects.end();
        ByteString object = objects.next();
        if (object == null) {
          send(prototype());
        } else {
          parse(object);
        }
      } catch (StatusException e) {
        replies.fail(e.getStatus());
      }
    }
  }

  @Override
  void send(Message message) {
    objects.clear();
    replies.start(headers.metadata());
    call.sendMessage(message);
    call.halfClose();
  }

  @Override
  void ready() {}
}
