package dev.rowan.features.quorum.forward;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.DowngradeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.rowanpb.Answer;
import dev.rowan.proto.rowanpb.LoggedIn;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Command;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes the outcomes of commands on the leader, and decodes them on the member that forwarded the
 * commands.
 */
final class ResponseCodec {
  private static final Logger log = LoggerFactory.getLogger(ResponseCodec.class);

  /** The response parser for each request type. */
  private static final Map<Class<?>, Parser<? extends MessageLite>> PARSERS =
      Stream.of(
              KVGrpc.getServiceDescriptor(),
              LeaseGrpc.getServiceDescriptor(),
              MaintenanceGrpc.getServiceDescriptor(),
              AuthGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .filter(method -> method.getType() != MethodType.SERVER_STREAMING)
          .collect(
              Collectors.toUnmodifiableMap(
                  method -> prototype(method.getRequestMarshaller()).getClass(),
                  method -> prototype(method.getResponseMarshaller()).getParserForType()));

  private ResponseCodec() {}

  /**
   * Encodes an outcome.
   *
   * @param outcome a response or an {@link EtcdException}
   */
  static Answer encode(Object outcome) {
    Answer.Builder to = Answer.newBuilder();
    switch (outcome) {
      case EtcdException rejection ->
          to.setRefusal(rejection.error().name())
              .setDetail(rejection.detail())
              .setTemporary(rejection.isTemporary());
      case MessageLite response -> to.setResponse(response.toByteString());
      case AuthCommand.LoggedIn loggedIn -> to.setLoggedIn(encode(loggedIn));
      case Boolean done -> to.setDone(done);
      default -> throw new IllegalArgumentException(outcome + " can't be sent to another member");
    }
    return to.build();
  }

  private static LoggedIn encode(AuthCommand.LoggedIn loggedIn) {
    return LoggedIn.newBuilder()
        .setRevision(loggedIn.header().getRevision())
        .setAgain(loggedIn.passwordChanged())
        .setAuthRevision(loggedIn.authRevision())
        .setToken(loggedIn.token())
        .build();
  }

  /**
   * Returns a serialized header that contains this member's ids. Appending it to a serialized
   * response overrides the leader's ids, because in protobuf the last value of a field wins. The
   * header is field 1 of every response.
   */
  static ByteString ownHeader(Identity identity) {
    ResponseHeader own =
        ResponseHeader.newBuilder()
            .setMemberId(identity.memberId())
            .setRaftTerm(identity.term())
            .build();
    return PutResponse.newBuilder().setHeader(own).build().toByteString();
  }

  /**
   * Decodes the outcome of a command, which is either a response or an {@link EtcdException}.
   *
   * @param ownHeader the result of {@link #ownHeader}
   * @throws InvalidProtocolBufferException if the outcome doesn't match the command
   */
  static Object decode(Answer from, Command<?> command, Identity identity, ByteString ownHeader)
      throws InvalidProtocolBufferException {
    return switch (from.getOutcomeCase()) {
      case RESPONSE -> parser(command).parseFrom(from.getResponse().concat(ownHeader));
      case LOGGED_IN -> decode(from.getLoggedIn(), identity);
      case REFUSAL ->
          from.getDetail().isEmpty()
              ? rejection(from.getRefusal())
              : rejection(from.getRefusal()).with(from.getDetail(), from.getTemporary());
      case DONE -> from.getDone();
      case OUTCOME_NOT_SET ->
          throw new InvalidProtocolBufferException("the response contains no outcome");
    };
  }

  private static AuthCommand.LoggedIn decode(LoggedIn from, Identity identity) {
    return new AuthCommand.LoggedIn(
        identity.header(from.getRevision()),
        from.getAgain(),
        from.getAuthRevision(),
        from.getToken());
  }

  private static EtcdException rejection(String name) {
    try {
      EtcdError error = EtcdError.valueOf(name);
      // STOPPED would wrongly suggest that this member is stopping. Only the leader is stopping,
      // and it may have executed the command.
      return (error == EtcdError.STOPPED ? EtcdError.TIMED_OUT_LEADER_FAILED : error).exception();
    } catch (IllegalArgumentException e) {
      log.atError()
          .addKeyValue("refusal", name)
          .log("the leader sent an error that only a newer version of Rowan knows");
      return EtcdError.INTERNAL.exception();
    }
  }

  private static Parser<? extends MessageLite> parser(Command<?> command)
      throws InvalidProtocolBufferException {
    Class<?> request =
        switch (command) {
          case Command.OfClient<?> call -> call.request().getClass();
          case Command.Downgrade _ -> DowngradeRequest.class;
          case Command.Auth<?>(AuthCommand.OfClient<?> call) -> call.request().getClass();
          case Command.Auth<?> _,
              Command.ExpireLeases _,
              Command.Probe _,
              Command.BeginTerm _,
              Command.PutMeta _,
              Command.OfMirror<?> _ ->
              throw new InvalidProtocolBufferException(
                  command.getClass().getSimpleName() + " has no response message");
        };
    return requireNonNull(PARSERS.get(request));
  }

  private static MessageLite prototype(MethodDescriptor.Marshaller<?> marshaller) {
    return (MessageLite)
        requireNonNull(((PrototypeMarshaller<?>) marshaller).getMessagePrototype());
  }
}
