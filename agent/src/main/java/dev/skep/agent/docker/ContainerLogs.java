package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.HealthStateLog;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.wire.rest.NodeLog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the logs of a node's task containers, and copies them to the {@link LogArchive}. */
public final class ContainerLogs {
  /**
   * The attempts to archive a log. A log that is too large or too slow is shortened to its end,
   * which explains a failure. The timeouts limit how long the container's removal is delayed.
   */
  private static final List<Attempt> ATTEMPTS =
      List.of(
          new Attempt("", Duration.ofSeconds(10)),
          new Attempt("&tail=10000", Duration.ofSeconds(3)),
          new Attempt("&tail=100", Duration.ofSeconds(2)));

  /** The lines that are kept in memory while a disk is full. The engine splits lines at 16 KiB. */
  private static final Attempt LAST_RESORT = new Attempt("&tail=50", Duration.ofSeconds(2));

  /** Maximum length of an error or a health check's output, which the archive keeps in memory. */
  private static final int MAX_TEXT_LENGTH = 500;

  private static final Logger LOG = LoggerFactory.getLogger(ContainerLogs.class);

  private record Attempt(String tail, Duration timeout) {}

  private ContainerLogs() {}

  /** Returns the logs of the node's existing task containers. */
  public static List<NodeLog> list(DockerEngine engine, Id node, Instant now)
      throws RuntimeFailure {
    List<Container> containers =
        engine.query(docker ->
            docker.listContainersCmd().withShowAll(true).withLabelFilter(Labels.filter(node)));
    return containers.stream()
        .filter(container ->
            orEmpty(container.getNames()).stream()
                .map(DockerRuntime::stripLeadingSlash)
                .anyMatch(name -> Labels.isTask(name, orEmpty(container.getLabels()))))
        .map(container -> {
          Map<String, String> labels = orEmpty(container.getLabels());
          return new NodeLog(
              container.getId(),
              labels.getOrDefault(Labels.TASK_ID, ""),
              nameOf(labels),
              labels.getOrDefault(Labels.SERVICE_NAME, ""),
              labels.getOrDefault(Labels.SERVICE_ID, ""),
              labels.getOrDefault(Labels.STACK, ""),
              Instant.ofEpochSecond(EngineModel.orZero(container.getCreated())),
              now,
              false,
              false,
              "",
              "");
        })
        .toList();
  }

  /**
   * Archives a container's log. A failure is only logged, because nothing may prevent the removal
   * of the container, least of all a full disk.
   *
   * @param error the task's error, or an empty string
   * @param keepEmpty whether to archive an empty log even if the task did not fail
   * @return an action to run after the removal has freed space, if the log could not be written
   */
  static Optional<Runnable> archive(
      DockerEngine engine,
      InspectContainerResponse container,
      String error,
      boolean keepEmpty,
      LogArchive archive) {
    boolean started = !"created".equals(container.getState().getStatus());
    if ((!started && error.isEmpty()) || archive.find(container.getId()).isPresent()) {
      return Optional.empty();
    }
    boolean keep = keepEmpty || !error.isEmpty();
    for (Attempt attempt : ATTEMPTS) {
      try {
        archive.add(
            describe(container, error, !attempt.tail().isEmpty()),
            out -> copy(engine, container.getId(), attempt, out) || keep);
        return Optional.empty();
      } catch (IOException | RuntimeFailure | RuntimeException e) {
        LOG.debug("cannot archive the log of container {}: {}", container.getId(), e.getMessage());
      }
    }
    ByteArrayOutputStream tail = new ByteArrayOutputStream();
    try {
      if (!copy(engine, container.getId(), LAST_RESORT, tail) && !keep) {
        return Optional.empty();
      }
    } catch (IOException | RuntimeFailure | RuntimeException e) {
      warn(container, e);
      return Optional.empty();
    }
    return Optional.of(() -> {
      try {
        archive.add(
            describe(container, error, true),
            out -> {
              tail.writeTo(out);
              return true;
            });
      } catch (IOException | RuntimeFailure | RuntimeException e) {
        warn(container, e);
      }
    });
  }

  /**
   * Archives the log of a task's container unless it can still grow, because a log is archived only
   * once.
   *
   * @param errors returns the error of a task, or an empty string
   */
  static void archiveStoppedTask(
      DockerEngine engine,
      InspectContainerResponse container,
      Function<Id, String> errors,
      LogArchive archive) {
    Map<String, String> labels = orEmpty(container.getConfig().getLabels());
    if (Labels.isTask(DockerRuntime.stripLeadingSlash(orEmpty(container.getName())), labels)
        && !Boolean.TRUE.equals(container.getState().getRunning())) {
      String error = Id.tryParse(labels.getOrDefault(Labels.TASK_ID, "")).map(errors).orElse("");
      archive(engine, container, error, false, archive).ifPresent(Runnable::run);
    }
  }

  private static void warn(InspectContainerResponse container, Exception failure) {
    LOG.warn(
        "cannot archive the log of container {}: {}",
        DockerRuntime.stripLeadingSlash(orEmpty(container.getName())),
        failure.getMessage());
  }

  /**
   * Copies a log, and returns whether it has any content. The log driver's attributes are omitted,
   * because they can contain environment values.
   */
  private static boolean copy(
      DockerEngine engine, String container, Attempt attempt, OutputStream out)
      throws IOException, RuntimeFailure {
    String path = "/containers/" + container + "/logs?timestamps=1&stdout=1&stderr=1";
    AtomicReference<@Nullable IOException> writeFailure = new AtomicReference<>();
    try {
      long size =
          engine.download(
              path + attempt.tail(),
              attempt.timeout(),
              chunk -> {
                try {
                  out.write(chunk);
                } catch (IOException e) {
                  writeFailure.set(e);
                  throw new UncheckedIOException(e);
                }
              });
      return size > 0;
    } catch (RuntimeFailure.Rejected _) {
      // The log driver does not support reading, or the container is being removed.
      return false;
    } catch (RuntimeFailure e) {
      @Nullable IOException cause = writeFailure.get();
      if (cause != null) {
        throw cause;
      }
      throw e;
    }
  }

  private static NodeLog describe(
      InspectContainerResponse container, String error, boolean truncated) {
    Map<String, String> labels = orEmpty(container.getConfig().getLabels());
    Instant now = Instant.now();
    Instant created = parseTime(container.getCreated()).orElse(now);
    return new NodeLog(
        container.getId(),
        labels.getOrDefault(Labels.TASK_ID, ""),
        nameOf(labels),
        labels.getOrDefault(Labels.SERVICE_NAME, ""),
        labels.getOrDefault(Labels.SERVICE_ID, ""),
        shorten(labels.getOrDefault(Labels.STACK, "")),
        created,
        // The engine reports the year 1 for a container that has not exited.
        parseTime(container.getState().getFinishedAt()).filter(created::isBefore).orElse(now),
        true,
        truncated,
        shorten(error),
        error.isEmpty() ? "" : shorten(healthOutput(container.getState().getHealth())));
  }

  /** Returns {@code service.slot}, or the service name if the task's name has a node ID instead. */
  private static String nameOf(Map<String, String> labels) {
    String service = labels.getOrDefault(Labels.SERVICE_NAME, "");
    String[] parts = labels.getOrDefault(Labels.TASK_NAME, "").split("\\.", -1);
    String slot = parts.length < 3 ? "" : parts[parts.length - 2];
    return slot.isEmpty() || slot.length() == Id.TEXT_LENGTH ? service : service + "." + slot;
  }

  private static Optional<Instant> parseTime(@Nullable String text) {
    try {
      return Optional.of(Instant.parse(orEmpty(text)));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }

  private static String shorten(String text) {
    return text.codePointCount(0, text.length()) > MAX_TEXT_LENGTH
        ? text.substring(0, text.offsetByCodePoints(0, MAX_TEXT_LENGTH)) + "…"
        : text;
  }

  /**
   * Returns the output of the most recent of the trailing failed checks that printed something. The
   * very last check can be silent because it was killed together with the container.
   */
  public static String healthOutput(@Nullable HealthState health) {
    List<HealthStateLog> checks =
        health == null || health.getLog() == null ? List.of() : health.getLog();
    List<HealthStateLog> failed =
        checks.reversed().stream()
            .takeWhile(check -> check.getExitCodeLong() != null && check.getExitCodeLong() != 0)
            .toList();
    return failed.stream()
        .map(check -> orEmpty(check.getOutput()))
        .filter(output -> !output.isBlank())
        .findFirst()
        .orElse(
            failed.isEmpty()
                ? ""
                : "(no output, exit code " + failed.getLast().getExitCodeLong() + ")");
  }
}
