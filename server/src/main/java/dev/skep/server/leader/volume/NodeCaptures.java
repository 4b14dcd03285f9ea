package dev.skep.server.leader.volume;

import dev.skep.agent.transfer.TransferMessage;
import dev.skep.agent.transfer.TransferMessage.Capture;
import dev.skep.agent.transfer.TransferMessage.CaptureDone;
import dev.skep.agent.transfer.TransferMessage.CaptureSkipped;
import dev.skep.agent.transfer.TransferMessage.CaptureValidity;
import dev.skep.agent.transfer.TransferMessage.CheckCapture;
import dev.skep.agent.transfer.TransferMessage.Succeeded;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.Quantities;
import dev.skep.api.wire.compose.ComposeValues;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Takes captures through the nodes' transfer servers. It does not trust their responses. */
public record NodeCaptures(RsyncTransfer transfer) implements VolumeCaptures {
  @Override
  public void prepare(Request request) throws InterruptedException {
    call(request, true, Succeeded.class);
  }

  @Override
  public Result capture(Request request) throws InterruptedException {
    long start = System.nanoTime();
    CaptureDone done = call(request, false, CaptureDone.class);
    Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
    if (!done.volumes().keySet().equals(request.volumes().keySet())) {
      throw unexpected(request);
    }
    Map<String, Captured> volumes = new HashMap<>();
    done.volumes()
        .forEach((name, it) -> volumes.put(name, new Captured(it.path(), Math.max(0, it.bytes()))));
    return new Result(
        done.id(),
        clamp(done.offset(), elapsed),
        clamp(done.pause(), elapsed),
        Map.copyOf(volumes));
  }

  @Override
  public boolean isValid(Request request) throws InterruptedException {
    CheckCapture check = new CheckCapture(namesOf(request), request.purpose(), request.id());
    return transfer.call(request.node(), check, CaptureValidity.class).valid();
  }

  @Override
  public Optional<VolumeMark> mark(Id node, String volume, VolumeStamp stamp, long expected)
      throws InterruptedException {
    long position =
        transfer
            .call(
                node,
                new TransferMessage.Mark(volume, stamp, expected),
                TransferMessage.Marked.class)
            .position();
    return Optional.of(new VolumeMark(stamp.generation(), position))
        .filter(_ -> position > expected);
  }

  private <T extends TransferMessage> T call(Request request, boolean prepareOnly, Class<T> type)
      throws InterruptedException {
    Map<String, VolumeStamp> stamps = new HashMap<>(request.volumes());
    stamps.values().removeIf(ANY_STAMP::equals);
    Capture capture =
        new Capture(
            namesOf(request),
            stamps,
            request.purpose(),
            request.id(),
            transfer.tokens().forTerm(request.term()),
            request.maxPause(),
            prepareOnly);
    TransferMessage response = transfer.call(request.node(), capture, TransferMessage.class);
    if (response instanceof CaptureSkipped skipped) {
      throw new VolumeException(reasonOf(request, skipped));
    } else if (!type.isInstance(response)) {
      throw unexpected(request);
    }
    return type.cast(response);
  }

  private Reason reasonOf(Request request, CaptureSkipped skipped) {
    String node = transfer.nameOf(request.node());
    String volume =
        request.volumes().containsKey(skipped.volume())
            ? skipped.volume()
            : String.join(", ", namesOf(request));
    String detail = RsyncTransfer.sanitize(skipped.detail());
    return switch (skipped.cause()) {
      case MISSING -> ReasonCode.VOLUME_NOT_ON_NODE.of(volume, node);
      case NOT_LOCAL -> ReasonCode.VOLUME_NOT_MOVABLE.of(volume, node);
      case OTHER_INSTANCE -> ReasonCode.VOLUME_NOT_BOUND_INSTANCE.of(volume, node);
      case NO_SPACE -> ReasonCode.CAPTURE_DISK_FULL.of(volume, node, detail);
      case DISTURBED ->
          detail.isEmpty()
              ? ReasonCode.CAPTURE_VOLUME_CHANGED.of(volume, node)
              : ReasonCode.CAPTURE_WRITER_STARTED.of(detail, node);
      case HEALTH_CHECK_AT_RISK ->
          ReasonCode.CAPTURE_PAUSE_FAILS_HEALTH_CHECK.of(
              node, detail, skipped.files(), Quantities.bytes(Math.max(0, skipped.bytes())));
      case PAUSE_TOO_LONG ->
          ReasonCode.CAPTURE_PAUSE_TOO_LONG.of(
              node,
              ComposeValues.duration(request.maxPause()),
              skipped.files(),
              Quantities.bytes(Math.max(0, skipped.bytes())));
    };
  }

  private VolumeException unexpected(Request request) {
    return new VolumeException(
        "node " + transfer.nameOf(request.node()) + ": received an unexpected response", false);
  }

  private static List<String> namesOf(Request request) {
    return request.volumes().keySet().stream().sorted().toList();
  }

  private static Duration clamp(Duration value, Duration max) {
    return value.isNegative() ? Duration.ZERO : value.compareTo(max) > 0 ? max : value;
  }
}
