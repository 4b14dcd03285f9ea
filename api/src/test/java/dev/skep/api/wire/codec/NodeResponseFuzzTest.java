package dev.skep.api.wire.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.model.Specimens;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the responses that a manager reads from a worker. The first byte selects the type. */
class NodeResponseFuzzTest implements FuzzTarget {
  private static final List<Class<? extends Record>> TYPES =
      List.of(
          AuditRecord.Page.class,
          NetworkProbeView.class,
          NodeStatusView.class,
          TaskUsageView.class,
          UsageView.Node.class,
          RecentRequestsView.class);

  @Override
  public List<byte[]> seeds() throws ReflectiveOperationException {
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < TYPES.size(); i++) {
      seeds.add(((char) i + ApiCodec.encode(Specimens.any(TYPES.get(i), 1))).getBytes(UTF_8));
    }
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    if (input.length == 0) {
      return false;
    }
    Class<? extends Record> type = TYPES.get(Math.floorMod(input[0], TYPES.size()));
    Record response;
    try {
      response = ApiCodec.decodeUntrusted(new String(input, 1, input.length - 1, UTF_8), type);
    } catch (IllegalArgumentException e) {
      return false;
    }
    // The manager forwards the response, and the CLI reads it with another decoder.
    String forwarded = new String(ApiCodec.encode(response).getBytes(UTF_8), UTF_8);
    assertThat(RecordMapper.read(JsonReader.read(forwarded), type)).isEqualTo(response);
    return true;
  }
}
