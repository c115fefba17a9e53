package dev.rowan.features.quorum.forward;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the encoding of commands that are forwarded to the leader. */
class CommandCodecFuzzTest extends FuzzContract {
  @Override
  protected List<byte[]> samples() throws Exception {
    List<byte[]> samples = new ArrayList<>(super.samples());
    Command<?> put =
        new Command.Put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
    Caller caller =
        new Caller.AuthenticatedUser("u", 3, new Caller.Proof.Token(ByteString.copyFromUtf8("d")));
    samples.add(CommandCodec.encode(put, caller).toByteArray());
    return samples;
  }

  @Override
  protected void read(byte[] input) {
    try {
      var sent = dev.rowan.proto.rowanpb.Command.parseFrom(input);
      if (sent.getDowngrade().getAction() == DowngradeAction.UNRECOGNIZED) {
        // The service rejects an unknown downgrade action, so this command is never forwarded.
        return;
      }
      Command<?> command = CommandCodec.decode(sent);
      Caller caller = CommandCodec.caller(sent);
      var again = CommandCodec.encode(command, caller);
      assertThat(CommandCodec.decode(again)).isEqualTo(command);
      assertThat(CommandCodec.caller(again)).isEqualTo(caller);
    } catch (InvalidProtocolBufferException | IllegalStateException e) {
      // The input is not a command, or is a command from a newer version.
    }
  }
}
