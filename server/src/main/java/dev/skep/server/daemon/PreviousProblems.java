package dev.skep.server.daemon;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.codec.ApiCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the problems in a node's network status across a restart of skepd. A new process needs
 * several seconds to detect them again, during which the node would be shown as healthy. The file
 * exists only while the node has a problem, and is ignored after a reboot, which resets the
 * kernel's configuration. Not thread-safe.
 */
final class PreviousProblems {
  /** The time that the slowest check, which is the search for a path's MTU, needs at most. */
  static final Duration DETECTION_TIME = Duration.ofSeconds(15);

  private static final Problems NONE = new Problems(List.of(), List.of(), List.of());
  private static final Logger LOG = LoggerFactory.getLogger(PreviousProblems.class);

  private final Path file;
  private final String boot;
  private Problems previous;
  private Problems saved;
  private OptionalLong detectingSinceNanos = OptionalLong.empty();

  /** The content of the file. */
  record Saved(String boot, Problems problems) {
    Saved {
      Objects.requireNonNull(boot);
      Objects.requireNonNull(problems);
    }
  }

  record Problems(
      List<Condition> conditions, List<ClosedPort> closedPorts, List<Node.Port> conflictingPorts) {
    Problems {
      conditions = List.copyOf(conditions);
      closedPorts = List.copyOf(closedPorts);
      conflictingPorts = List.copyOf(conflictingPorts);
    }
  }

  /**
   * Reads the problems of the previous process. A missing or damaged file has none.
   *
   * @param boot identifies the current boot of the host
   */
  PreviousProblems(Path file, String boot) {
    this.file = file;
    this.boot = boot;
    this.previous = read(file, boot);
    this.saved = previous;
  }

  private static Problems read(Path file, String boot) {
    try {
      if (!Files.exists(file)) {
        return NONE;
      }
      Saved found = ApiCodec.decode(AtomicFile.read(file), Saved.class);
      if (found.boot().equals(boot)) {
        return found.problems();
      }
      Files.delete(file);
      return NONE;
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("ignoring {}: {}", file, e.getMessage());
      return NONE;
    }
  }

  /**
   * Adds the previous problems to a status, and saves the result. Each is added until a problem of
   * its type is detected, or for {@link #DETECTION_TIME} after the first call.
   */
  NodeNetworkStatus addTo(NodeNetworkStatus status, long nowNanos) {
    long since = detectingSinceNanos.orElse(nowNanos);
    detectingSinceNanos = OptionalLong.of(since);
    previous = nowNanos - since < DETECTION_TIME.toNanos() ? notDetectedIn(status) : NONE;
    NodeNetworkStatus merged =
        status
            .withConditions(concat(previous.conditions(), status.conditions()))
            .withClosedPorts(concat(previous.closedPorts(), status.closedPorts()));
    save(new Problems(merged.conditions(), merged.closedPorts(), saved.conflictingPorts()));
    return merged;
  }

  /**
   * Adds the published ports that other processes were using, and saves the result. They expire
   * together with the previous problems of the status.
   */
  List<Node.Port> addTo(List<Node.Port> conflictingPorts) {
    List<Node.Port> merged =
        concat(previous.conflictingPorts(), conflictingPorts).stream().distinct().toList();
    save(new Problems(saved.conditions(), saved.closedPorts(), merged));
    return merged;
  }

  private Problems notDetectedIn(NodeNetworkStatus status) {
    List<Condition.Type> types = status.conditions().stream().map(Condition::type).toList();
    List<Id> services = status.closedPorts().stream().map(ClosedPort::service).toList();
    return new Problems(
        previous.conditions().stream().filter(old -> !types.contains(old.type())).toList(),
        previous.closedPorts().stream().filter(old -> !services.contains(old.service())).toList(),
        previous.conflictingPorts());
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private void save(Problems current) {
    if (current.equals(saved)) {
      return;
    }
    saved = current;
    try {
      if (current.equals(NONE)) {
        Files.deleteIfExists(file);
      } else {
        AtomicFile.writeWithoutSync(
            file, ApiCodec.encode(new Saved(boot, current)).getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      LOG.warn("cannot update {}: {}", file, e.toString());
    }
  }
}
