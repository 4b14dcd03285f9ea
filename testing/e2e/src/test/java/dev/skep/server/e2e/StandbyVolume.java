package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * A volume with a standby, as the CLI reports it.
 *
 * @param manager the host whose daemon is queried
 */
record StandbyVolume(RealCluster cluster, Host manager, String name) {
  /** Returns the output of {@code skep volume inspect}, or a missing node if the command fails. */
  JsonNode inspect() {
    ExecResult result = skep(manager, "volume", "inspect", "--format=json", name);
    return result.succeeded()
        ? JsonMapper.shared().readTree(result.stdout())
        : MissingNode.getInstance();
  }

  /** Returns the host to which the volume is bound. */
  Host primary() {
    return cluster.bed().host(inspect().required("node").asString());
  }

  /** Returns the host that has the latest round. */
  Host standby() {
    return cluster.bed().host(inspect().required("standby").required("node").asString());
  }

  long skippedRounds() {
    return inspect().required("standby").required("skippedRounds").asLong();
  }

  /** Returns the time of the latest round in the output of {@link #inspect}, if there is one. */
  static Optional<Instant> capturedAt(JsonNode volume) {
    return Optional.of(volume.path("standby").path("capturedAt"))
        .filter(JsonNode::isString)
        .map(time -> Instant.parse(time.asString()));
  }

  /**
   * Waits until the standby has everything that was written before a time, and returns its time.
   */
  Instant awaitRoundAfter(Instant time) {
    return awaitRoundAfter(time, RealCluster.TIMEOUT);
  }

  /** Waits for a round of a large volume, which can exceed the default timeout. */
  Instant awaitRoundAfter(Instant time, Duration timeout) {
    try {
      cluster.await(
          "a round of " + name,
          timeout,
          () -> capturedAt(inspect()).filter(time::isBefore).isPresent());
    } catch (AssertionError e) {
      throw new AssertionError("the volume is " + inspect(), e);
    }
    return capturedAt(inspect()).orElse(time);
  }

  /** Returns the time of the promoted copy, which the status has until the old primary returns. */
  Instant awaitPromotedTime() {
    Matcher warning =
        Pattern.compile(name + "\\s+failed\\s+over[^;]*lacks\\s+any\\s+writes\\s+after\\s+(\\S+Z)")
            .matcher("");
    cluster.await(
        "the failover of %s to be reported".formatted(name),
        () -> warning.reset(skep(manager, "status").stdout()).find());
    return Instant.parse(warning.group(1));
  }

  /**
   * Waits until the old primary has renamed its copy, and returns the new name. Both names exist
   * during the rename.
   */
  String awaitDivergedCopy() {
    cluster.await(
        "the diverged copy of " + name,
        () ->
            !divergedCopies().isEmpty()
                && inspect()
                    .path("copies")
                    .valueStream()
                    .noneMatch(copy -> copy.path("status").asString().equals("diverged")));
    return divergedCopies().getFirst();
  }

  private List<String> divergedCopies() {
    return skep(manager, "volume", "ls", "--quiet")
        .stdout()
        .lines()
        .filter(volume -> volume.startsWith(name + "-diverged-"))
        .toList();
  }
}
