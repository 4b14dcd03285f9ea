package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.runtime.ControlGroup;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Freezes containers for a bounded time, one pause after another. A pause ends at its deadline
 * through a timer and through a {@link ThawProcess}, so either one may fail.
 */
final class Freezer {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
  private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration CANCELLATION_INTERVAL = Duration.ofMillis(100);

  private static final Logger LOG = LoggerFactory.getLogger(Freezer.class);

  /** Lists the groups of the current pause, for the next daemon. */
  private final Path journal;

  private final Semaphore turn = new Semaphore(1, true);

  /** Thrown if a pause has reached its deadline. */
  static final class ExpiredException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String limitedBy;

    ExpiredException(String limitedBy) {
      super("the pause has reached its deadline");
      this.limitedBy = limitedBy;
    }

    /** Returns the container whose health check has set the deadline, or an empty string. */
    String limitedBy() {
      return limitedBy;
    }
  }

  /** Finds the containers to freeze. */
  interface WriterSource {
    List<VolumeWriter> find() throws RuntimeFailure;
  }

  /** Creates a freezer, and thaws what a previous one with the same journal has left frozen. */
  Freezer(Path journal) {
    this.journal = journal;
    try {
      remove(
          Files.readAllLines(journal).stream()
              .map(Path::of)
              .filter(path -> path.endsWith(ControlGroup.PAUSE_GROUP))
              .map(PauseGroup::new)
              .toList());
    } catch (NoSuchFileException _) {
      // No pause was in progress.
    } catch (IOException e) {
      LOG.warn("cannot read {}: {}", journal, e.toString());
    }
  }

  /**
   * Waits for any other pause, and prepares one. No process is frozen until {@link Pause#freeze},
   * but the time already runs. Without writers, the pause has no deadline.
   *
   * @param maxPause the limit, unless the health check of a writer tolerates less
   */
  Pause prepare(WriterSource source, Duration maxPause, LocalMirror.Cancellation cancellation)
      throws IOException, RuntimeFailure, InterruptedException {
    while (!turn.tryAcquire(CANCELLATION_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
      cancellation.check();
    }
    List<PauseGroup> groups = new ArrayList<>();
    try {
      List<VolumeWriter> writers = source.find();
      for (VolumeWriter writer : writers) {
        groups.addAll(PauseGroup.of(writer));
      }
      Duration limit = maxPause;
      String limitedBy = "";
      for (VolumeWriter writer : writers) {
        if (writer.tolerance().orElse(limit).compareTo(limit) < 0) {
          limit = writer.tolerance().orElseThrow();
          limitedBy = writer.name();
        }
      }
      if (groups.isEmpty()) {
        turn.release();
        // A writer whose process was not found must not count as frozen.
        return new Pause(List.of(), groups, limit, limitedBy, null);
      }
      String lines =
          groups.stream().map(group -> group.directory() + "\n").collect(Collectors.joining());
      AtomicFile.writeWithoutSync(journal, lines.getBytes(UTF_8));
      for (PauseGroup group : groups) {
        group.create();
      }
      cancellation.check();
      Optional<ThawProcess> guard = ThawProcess.start(groups, limit);
      if (guard.isEmpty()) {
        throw new ExpiredException(limitedBy);
      }
      Pause pause = new Pause(writers, groups, limit, limitedBy, guard.get());
      Thread.ofPlatform().daemon().name("skep-pause-timer").start(pause::endAtDeadline);
      return pause;
    } catch (IOException | InterruptedException | RuntimeFailure | RuntimeException | Error e) {
      remove(groups);
      turn.release();
      throw e;
    }
  }

  /** Removes groups and then the journal, and returns whether that has succeeded. */
  private boolean remove(List<PauseGroup> groups) {
    boolean removed = true;
    for (PauseGroup group : groups) {
      try {
        group.remove();
      } catch (IOException e) {
        LOG.warn("cannot remove cgroup {} after a pause: {}", group.directory(), e.toString());
        removed = false;
      }
    }
    try {
      return removed && Files.deleteIfExists(journal);
    } catch (IOException _) {
      return false;
    }
  }

  /** One pause, which lasts until it is closed or reaches its deadline. */
  final class Pause implements AutoCloseable {
    private final List<VolumeWriter> writers;
    private final List<PauseGroup> groups;
    private final Duration limit;
    private final String limitedBy;
    private final @Nullable ThawProcess guard;
    private final long start = System.nanoTime();
    private final Set<String> frozenThreads = new HashSet<>();
    private volatile boolean ended;
    private Duration length = Duration.ZERO;

    private Pause(
        List<VolumeWriter> writers,
        List<PauseGroup> groups,
        Duration limit,
        String limitedBy,
        @Nullable ThawProcess guard) {
      this.writers = writers;
      this.groups = groups;
      this.limit = limit;
      this.limitedBy = limitedBy;
      this.guard = guard;
    }

    /** Returns the containers that the pause freezes. */
    List<VolumeWriter> writers() {
      return writers;
    }

    /** Freezes the writers, and waits for that. A repeat adds the processes of a later exec. */
    void freeze() throws IOException, InterruptedException {
      Duration retryDelay = FIRST_RETRY_DELAY;
      Duration retryAt = elapsed().plus(retryDelay);
      while (true) {
        requireUninterrupted();
        boolean frozen = true;
        for (PauseGroup group : groups) {
          frozen &= group.collect() && group.isFrozen();
        }
        if (frozen) {
          for (PauseGroup group : groups) {
            frozenThreads.addAll(group.threads());
          }
          return;
        }
        if (elapsed().compareTo(retryAt) >= 0) {
          for (PauseGroup group : groups) {
            group.retry(frozenThreads);
          }
          // A thread that waits for a slow disk needs time instead.
          retryDelay = retryDelay.multipliedBy(2);
          retryAt = elapsed().plus(retryDelay);
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }

    /** Fails if the pause is known to have ended. This is cheap. */
    void check() throws IOException {
      if (guard != null && (ended || !guard.isAlive() || elapsed().compareTo(limit) >= 0)) {
        throw interruption();
      }
    }

    /** Fails unless every process that was frozen still is, and has been all the time. */
    void requireUninterrupted() throws IOException {
      for (PauseGroup group : groups) {
        if (!group.isIntact()) {
          throw interruption();
        }
      }
      check();
    }

    /** The timer of the other process started earlier than this one, but after its launch. */
    private IOException interruption() {
      return guard != null && guard.age().compareTo(limit) >= 0
          ? new ExpiredException(limitedBy)
          : new IOException("another process has ended the pause");
    }

    private Duration elapsed() {
      return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Returns how long the writers were frozen at most, after the pause has been closed. */
    synchronized Duration length() {
      return length;
    }

    private void endAtDeadline() {
      try {
        if (guard != null) {
          guard.await(limit.minus(elapsed()));
        }
      } catch (InterruptedException _) {
        // An early end is safe.
      }
      end(true);
    }

    private synchronized void end(boolean late) {
      if (ended || guard == null) {
        return;
      }
      ended = true;
      boolean removed = false;
      try {
        for (PauseGroup group : groups) {
          try {
            if (late) {
              group.thaw();
            } else {
              group.release();
            }
          } catch (IOException _) {
            // The removal repeats this, and reports the failure.
          }
        }
        length = elapsed();
        removed = remove(groups);
      } finally {
        guard.end(removed);
        turn.release();
      }
    }

    /** Thaws the writers. */
    @Override
    public void close() {
      end(false);
    }
  }
}
