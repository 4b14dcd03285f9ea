package dev.skep.server.leader.volume;

import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.volume.StandbyProgress;
import dev.skep.controllers.volume.StandbyStep;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Performs the steps of a round that call nodes. */
record StandbyCalls(
    NodeVolumes.Connector connector,
    VolumeTransfer transfer,
    VolumeCaptures captures,
    StandbyCopies copies,
    InstantSource clock) {

  /**
   * Performs a call, and returns the function that records its result. The call can outlive its
   * step, so it must not change the progress itself.
   *
   * @param onProgress called from any thread whenever a transfer advances
   * @throws VolumeException if a node fails
   */
  Consumer<StandbyProgress> perform(
      StandbyStep.Call call, ClusterState state, long term, Runnable onProgress)
      throws InterruptedException {
    return switch (call) {
      case StandbyStep.Check check -> {
        Map<String, List<StandbyProgress.Held>> rounds = new HashMap<>();
        for (Map.Entry<String, Standby.Copy> copy : check.copies().entrySet()) {
          rounds.put(copy.getKey(), rounds(copy.getKey(), copy.getValue(), term));
        }
        yield progress -> progress.afterCheck(check, rounds, clock.instant());
      }
      case StandbyStep.Inspect(StandbyStep.Plan plan) -> inspect(plan, state, term);
      case StandbyStep.Reopen reopen -> {
        try (NodeVolumes node = NodeVolumes.connect(connector, state, reopen.copy().node())) {
          boolean reopened =
              node.get(volumes -> volumes.markIncomplete(reopen.volume(), reopen.copy().id()));
          yield progress -> progress.afterReopening(reopen, reopened, clock.instant());
        }
      }
      case StandbyStep.Inherit inherit -> {
        Standby.Copy copy = inherit.round().copy();
        copies.createFromPrevious(
            target(inherit.volume(), copy, term),
            inherit.generation(),
            Optional.of(StandbyCopies.Round.of(inherit.round())));
        List<StandbyProgress.Held> rounds = rounds(inherit.volume(), copy, term);
        yield progress -> progress.afterInheriting(inherit, rounds);
      }
      case StandbyStep.Measure measure -> measure(measure, state);
      case StandbyStep.Capture capture -> capture(capture, state, term);
      case StandbyStep.Create(Id primary, String volume, Standby.Copy copy) -> {
        try (NodeVolumes source = NodeVolumes.connect(connector, state, primary);
            NodeVolumes target = NodeVolumes.connect(connector, state, copy.node())) {
          StoredVolume original = source.requireMovable(volume);
          target.run(volumes -> volumes.createCopy(original, copy.id()));
        }
        yield progress -> progress.afterCreation(volume);
      }
      case StandbyStep.Reuse(String volume, Standby.Copy copy, long generation) -> {
        copies.createFromPrevious(target(volume, copy, term), generation, Optional.empty());
        yield progress -> progress.afterCreation(volume);
      }
      case StandbyStep.Send send -> {
        var latest = new AtomicReference<>(new VolumeTransfer.Progress(0, 0, 0));
        copies.send(
            send.primary(),
            target(send.volume(), send.copy(), term),
            new StandbyCopies.Round(send.capture(), send.capturedAt(), send.mark()),
            send.keep(),
            update -> {
              // A node repeats its last report while it hangs, for example on its disk.
              if (!update.equals(latest.getAndSet(update))) {
                onProgress.run();
              }
            });
        yield progress -> progress.afterSend(send.volume());
      }
    };
  }

  private Consumer<StandbyProgress> inspect(StandbyStep.Plan plan, ClusterState state, long term)
      throws InterruptedException {
    Map<String, StandbyProgress.Observation> observed = new HashMap<>();
    for (Map.Entry<String, Standby.Copy> copy : plan.targets().entrySet()) {
      String name = copy.getKey();
      List<StandbyProgress.Held> rounds = rounds(name, copy.getValue(), term);
      Optional<StoredVolume> existing = Optional.empty();
      if (rounds.isEmpty()) {
        try (NodeVolumes node = NodeVolumes.connect(connector, state, plan.target())) {
          existing = node.get(volumes -> volumes.inspect(name));
        }
      }
      observed.put(name, new StandbyProgress.Observation(rounds, existing));
    }
    return progress -> progress.afterInspection(observed);
  }

  private Consumer<StandbyProgress> measure(StandbyStep.Measure step, ClusterState state)
      throws InterruptedException {
    List<VolumeTransfer.Space> spaces = new ArrayList<>();
    long total = 0;
    for (String volume : step.volumes()) {
      VolumeTransfer.Space space = transfer.measure(volume, step.primary(), step.node());
      spaces.add(space);
      // The node keeps a round while it receives the next. A previous copy becomes one of the two.
      boolean hasPrevious =
          state.node(step.node()).filter(it -> it.description().hasLocalVolume(volume)).isPresent();
      total += space.neededBytes() * (hasPrevious ? 1 : 2);
    }
    long needed = total;
    long available =
        spaces.stream().mapToLong(VolumeTransfer.Space::availableBytes).min().orElseThrow();
    String hostname = VolumeLookup.hostname(state, step.node());
    return progress ->
        progress.afterMeasurement(step, hostname, needed, available, clock.instant());
  }

  private Consumer<StandbyProgress> capture(StandbyStep.Capture step, ClusterState state, long term)
      throws InterruptedException {
    Instant start = clock.instant();
    long startNanos = System.nanoTime();
    VolumeCaptures.Result result =
        captures.capture(
            new VolumeCaptures.Request(
                step.plan().primary(),
                step.plan().stamps(),
                CapturePurpose.STANDBY,
                step.id(),
                term,
                step.maxPause()));
    // A worker is not trusted to date its capture after the end of the call.
    Duration offset =
        Collections.min(List.of(result.offset(), Duration.ofNanos(System.nanoTime() - startNanos)));
    Map<String, Long> bytes = new HashMap<>();
    result.volumes().forEach((name, files) -> bytes.put(name, files.bytes()));
    Map<String, VolumeMark> marks = new HashMap<>();
    for (String name : step.plan().stamps().keySet()) {
      Optional<Volume> volume =
          state.volumeByName(name).filter(it -> VolumePositions.appliesTo(state, it));
      if (volume.isPresent()) {
        marks.put(name, captures.mark(state, volume.get()));
      }
    }
    var captured =
        new StandbyProgress.Captured(result.id(), start.plus(offset), result.pause(), bytes, marks);
    return progress -> progress.afterCapture(captured);
  }

  private List<StandbyProgress.Held> rounds(String volume, Standby.Copy copy, long term)
      throws InterruptedException {
    return copies.rounds(target(volume, copy, term)).stream()
        .map(round -> new StandbyProgress.Held(round.capture(), round.capturedAt(), round.mark()))
        .toList();
  }

  private static StandbyCopies.Target target(String volume, Standby.Copy copy, long term) {
    return new StandbyCopies.Target(copy.node(), volume, copy.id(), term);
  }
}
