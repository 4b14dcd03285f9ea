package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The part of a simulated agent that pulls the images of updates. Its results die with it. */
final class SimImagePuller {
  /** Maximum duration of a pull that makes progress, in milliseconds. */
  private static final long MAX_PULL_TIME = 3_000;

  /** Time in milliseconds after which a stalled pull fails. */
  private static final long STALL_TIMEOUT = 20_000;

  /** Time in milliseconds after which a failed pull is repeated. */
  private static final long FAILURE_DELAY = 60_000;

  private final SimWorld world;
  private final SimProcess process;
  private final Consumer<PullReport> send;
  private final TreeMap<Id, Optional<PullResult>> pulls = new TreeMap<>();

  SimImagePuller(SimWorld world, SimProcess process, Consumer<PullReport> send) {
    this.world = world;
    this.process = process;
    this.send = send;
  }

  /** Replaces the requests, and reports the results that are already known. */
  void request(List<AssignedTask> templates) {
    pulls.keySet().retainAll(templates.stream().map(AssignedTask::id).toList());
    for (AssignedTask template : templates) {
      if (pulls.putIfAbsent(template.id(), Optional.empty()) == null) {
        pull(template);
      }
    }
    report();
  }

  /** Returns whether a requested pull has no result yet. */
  boolean isPulling() {
    return pulls.containsValue(Optional.empty());
  }

  private void pull(AssignedTask template) {
    if (pulls.containsKey(template.id())) {
      boolean stalls = world.failureRandom().withProbability(world.faultSettings().pullStallRate);
      process.schedule(
          stalls ? STALL_TIMEOUT : world.latencyRandom().between(5, MAX_PULL_TIME),
          () ->
              finish(
                  template,
                  stalls || lacksImages(template) ? "the registry is not responding" : ""));
    }
  }

  private boolean lacksImages(AssignedTask template) {
    return world.hostOf(template.node()).filter(host -> host.engine().lacksImages).isPresent();
  }

  private void finish(AssignedTask template, String error) {
    if (error.isEmpty()) {
      world.onImagePulled(template.id(), template.node());
    } else {
      process.schedule(FAILURE_DELAY, () -> pull(template));
    }
    pulls.replace(
        template.id(), Optional.of(new PullResult(template.id(), template.service(), error)));
    report();
  }

  private void report() {
    List<PullResult> results = pulls.values().stream().flatMap(Optional::stream).toList();
    if (!results.isEmpty()) {
      send.accept(new PullReport(results));
    }
  }
}
