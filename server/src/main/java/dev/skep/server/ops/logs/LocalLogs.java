package dev.skep.server.ops.logs;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.skep.agent.docker.ContainerLogs;
import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.logs.ArchivedLog;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.value.ContainerId;
import dev.skep.api.wire.rest.NodeLog;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Lists and reads the logs on this node, from its engine and its archive. All methods block. */
public final class LocalLogs {
  /** An engine that does not respond must not delay the logs of the other nodes for long. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(3);

  private static final int CHUNK_BYTES = 8 * 1024;

  /** The chunks of an archived log that take a few milliseconds to decode. */
  private static final int CHUNKS_PER_PAUSE = 32;

  private static final long PAUSE_NANOS = 100_000;
  private static final Pattern CONTAINER_ID = Pattern.compile("[a-z0-9]{1,64}");

  private final Id node;
  private final Optional<EngineAddress> engine;
  private final Optional<LogArchive> archive;

  public LocalLogs(Id node, Optional<EngineAddress> engine, Optional<LogArchive> archive) {
    this.node = node;
    this.engine = engine;
    this.archive = archive;
  }

  /**
   * Returns the selected logs. They include those of existing containers, because a container is
   * archived only some time after its task has been deleted.
   */
  public NodeLog.Page list(LogSelector selector) {
    Map<String, NodeLog> logs = new LinkedHashMap<>();
    // In this order, a container that is removed in the meantime is in at least one list.
    if (!selector.failed()) {
      listContainers().stream()
          .filter(log -> archive.filter(it -> it.isPurged(log)).isEmpty())
          .forEach(log -> logs.put(log.container(), log));
    }
    archive.ifPresent(it -> it.list().forEach(log -> logs.put(log.container(), log)));
    return new NodeLog.Page(logs.values().stream().filter(selector::matches).toList());
  }

  private List<NodeLog> listContainers() {
    if (engine.isEmpty()) {
      return List.of();
    }
    try (DockerEngine client =
        new DockerEngine(
            engine.get().toUri(), new DockerEngine.Timeouts(LIST_TIMEOUT, LIST_TIMEOUT))) {
      return ContainerLogs.list(client, node, Instant.now());
    } catch (RuntimeFailure _) {
      // The archive is readable without the engine. The manager reports the engine's failure when
      // it requests the log of a task on this node.
      return List.of();
    }
  }

  /** Deletes the archived logs of a stack, including those that are about to be archived. */
  public void purge(String stack) {
    archive.ifPresent(it -> it.purge(stack));
  }

  /**
   * Writes the selected lines of a container's log as frames. A log that cannot be read to its end
   * is followed by an error frame. An interrupt cancels the call.
   *
   * @param output receives the frames, and blocks to apply backpressure
   * @return false if the node has no such log, in which case nothing was written
   * @throws UnreachableException if the engine is unavailable or its stream breaks
   */
  public boolean read(String container, LogQuery query, Consumer<Buffer> output) {
    return isContainerId(container)
        && (readArchive(container, query, output)
            || readEngine(container, query, output)
            // The container may have been archived and removed since the first attempt.
            || readArchive(container, query, output));
  }

  /** Returns whether a string has the format of a container's ID. */
  public static boolean isContainerId(String text) {
    return CONTAINER_ID.matcher(text).matches();
  }

  private boolean readEngine(String container, LogQuery query, Consumer<Buffer> output) {
    if (engine.isEmpty()) {
      return false;
    }
    LogFilter filter = new LogFilter(query, query.details(), output, System::nanoTime);
    try (DockerEngine client =
        new DockerEngine(engine.get().toUri(), DockerEngine.Timeouts.defaults())) {
      client.download(query.path(ContainerId.of(container)), filter::flush, filter::feed);
      filter.finish();
    } catch (LogDecoder.InvalidLogStreamException | LogPattern.SlowPatternException e) {
      filter.fail(String.valueOf(e.getMessage()));
    } catch (RuntimeFailure.Rejected e) {
      int status = EngineApiException.statusOf(e);
      if (status == HTTP_NOT_FOUND || status == HTTP_CONFLICT) {
        return false;
      }
      filter.fail(EngineApiException.messageOf(e));
    } catch (RuntimeFailure e) {
      throw new UnreachableException(e.message());
    }
    return true;
  }

  private boolean readArchive(String container, LogQuery query, Consumer<Buffer> output) {
    Optional<ArchivedLog> found = archive.flatMap(it -> it.find(container));
    if (found.isEmpty()) {
      return false;
    }
    LogFilter filter = new LogFilter(query.withoutFollow(), false, output, System::nanoTime);
    try {
      filter.flush();
      if (query.tail().isPresent()) {
        filter.skip(countLines(found.get(), query) - query.tail().getAsLong());
      }
      feed(found.get(), filter);
    } catch (NoSuchFileException _) {
      // The log has expired, or an administrator has deleted it.
      filter.finish();
    } catch (LogPattern.SlowPatternException e) {
      filter.fail(String.valueOf(e.getMessage()));
    } catch (IOException | LogDecoder.InvalidLogStreamException e) {
      filter.fail(
          "the archived log %s is damaged (%s); delete the file, or wait until it expires"
              .formatted(
                  found.get().file(),
                  e.getMessage() == null ? "it is incomplete" : e.getMessage()));
    }
    return true;
  }

  private static long countLines(ArchivedLog log, LogQuery query) throws IOException {
    LogQuery noLines =
        new LogQuery(false, false, false, query.since(), query.until(), query.tail(), false);
    LogFilter counter = new LogFilter(noLines, false, _ -> {}, System::nanoTime);
    feed(log, counter);
    return counter.lineCount();
  }

  private static void feed(ArchivedLog log, LogFilter filter) throws IOException {
    try (InputStream in = log.open()) {
      byte[] buffer = new byte[CHUNK_BYTES];
      long chunks = 0;
      for (int count; (count = in.read(buffer)) >= 0; ) {
        if (Thread.currentThread().isInterrupted()) {
          throw new CancellationException();
        }
        filter.feed(Arrays.copyOf(buffer, count));
        // Reading a file never releases the carrier thread, which the agent also needs.
        if (++chunks % CHUNKS_PER_PAUSE == 0) {
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      }
    }
    filter.finish();
  }
}
