package dev.skep.store.atomix;

import dev.skep.api.Id;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Runs clients that write to random managers and records the acknowledged writes. Each client
 * retries a write until a manager acknowledges it, so that the outcome of every write is eventually
 * known.
 */
final class Ledger implements AutoCloseable {
  private static final int WRITERS = 4;
  private static final int KEYS_PER_WRITER = 50;
  private static final int VALUE_BYTES = Integer.getInteger("skep.kill.bytes", 800);

  /** Delay between retries. Without it, the retries would starve a starting manager of CPU time. */
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * Timeout that exceeds the store's recovery time after any failure, even on a very busy machine.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * The expected value of a key.
   *
   * @param revision the revision of the write, which changes if the write is applied twice
   */
  private record Entry(long revision, String value) {
    @Override
    public String toString() {
      return "write " + value.substring(0, value.indexOf('-')) + " at revision " + revision;
    }
  }

  private final ManagerCluster cluster;
  private final Random random;
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();
  private final Map<String, AtomicLong> errors = new ConcurrentHashMap<>();
  private final List<Thread> writers = new ArrayList<>();
  private volatile boolean stopping;
  private volatile boolean closed;

  Ledger(ManagerCluster cluster, Random random) {
    this.cluster = cluster;
    this.random = random;
  }

  /** Starts the clients, which write until {@link #stopWriters} is called. */
  void startWriters() {
    stopping = false;
    for (int w = 0; w < WRITERS; w++) {
      String keyPrefix = "k" + w + "-";
      Random writerRandom = new Random(random.nextLong());
      writers.add(Thread.ofVirtual().start(() -> write(keyPrefix, writerRandom)));
    }
  }

  /** Performs at least the given number of writes and waits until all of them are acknowledged. */
  void write(int times) throws InterruptedException {
    startWriters();
    awaitProgress(times, "in a healthy cluster");
    stopWriters();
  }

  /** Stops the clients from starting new writes. */
  void requestStop() {
    stopping = true;
  }

  /** Stops the clients and waits until all pending writes are acknowledged. */
  void stopWriters() throws InterruptedException {
    if (!stopsWithin(TIMEOUT)) {
      throw new AssertionError("a write was not acknowledged within " + TIMEOUT + describe());
    }
  }

  /**
   * Stops the clients and returns whether all pending writes are acknowledged within the timeout.
   */
  boolean stopsWithin(Duration timeout) throws InterruptedException {
    requestStop();
    for (Thread writer : writers) {
      if (!writer.join(timeout)) {
        return false;
      }
    }
    writers.clear();
    return true;
  }

  private void write(String keyPrefix, Random writerRandom) {
    while (!stopping) {
      String key = keyPrefix + writerRandom.nextInt(KEYS_PER_WRITER);
      String value =
          numbers.incrementAndGet() + "-" + "x".repeat(writerRandom.nextInt(VALUE_BYTES));
      OptionalLong revision =
          commit("put " + Id.random(writerRandom) + " " + key + " " + value, writerRandom);
      if (revision.isEmpty()) {
        return;
      }
      entries.put(key, new Entry(revision.getAsLong(), value));
      acknowledged.incrementAndGet();
    }
  }

  /** Retries the same transaction until a manager acknowledges it or the ledger is closed. */
  private OptionalLong commit(String request, Random writerRandom) {
    while (!closed) {
      String response = pick(writerRandom).tryCall(request);
      if (response.startsWith("ok ")) {
        return OptionalLong.of(Long.parseLong(response.substring("ok ".length())));
      }
      errors.computeIfAbsent(kind(response), k -> new AtomicLong()).incrementAndGet();
      LockSupport.parkNanos(RETRY_DELAY_NANOS);
    }
    return OptionalLong.empty();
  }

  private static String kind(String response) {
    return response.startsWith("error ") ? response.split(" ")[1] : response;
  }

  private ManagerProcess pick(Random writerRandom) {
    List<ManagerProcess> running = cluster.all().stream().filter(ManagerProcess::alive).toList();
    List<ManagerProcess> candidates = running.isEmpty() ? cluster.all() : running;
    return candidates.get(writerRandom.nextInt(candidates.size()));
  }

  /** Waits until the given number of additional writes has been acknowledged. */
  void awaitProgress(long writes, String phase) {
    long target = acknowledged.get() + writes;
    try {
      ManagerCluster.await(
          writes + " more writes " + phase,
          TIMEOUT.toSeconds(),
          () -> acknowledged.get() >= target);
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + describe(), e);
    }
  }

  private String describe() {
    return cluster.all().stream()
        .map(manager ->
            "\n"
                + manager.id()
                + " "
                + manager.crashReport().orElseGet(() -> manager.tryCall("describe")))
        .collect(Collectors.joining());
  }

  /**
   * Waits until all managers have the same state, and compares that state with the acknowledged
   * writes.
   *
   * @return one line for each write that was lost or applied twice, sorted by key
   */
  List<String> differences() throws IOException {
    String revision = cluster.leader().call("latest");
    ManagerCluster.await(
        "all managers to reach revision " + revision,
        TIMEOUT.toSeconds(),
        () -> allManagersAgree("revision"));
    // A new term may start between two polls.
    ManagerCluster.await(
        "equal state digests", TIMEOUT.toSeconds(), () -> allManagersAgree("digest"));
    return differencesAt(cluster.all().getFirst());
  }

  /** Compares the current state of one manager with the acknowledged writes. */
  List<String> differencesAt(ManagerProcess manager) throws IOException {
    Map<String, Entry> found = dump(manager);
    return new TreeMap<>(entries)
        .entrySet().stream()
            .flatMap(e ->
                difference(e.getKey(), e.getValue(), Optional.ofNullable(found.get(e.getKey())))
                    .stream())
            .toList();
  }

  /** Clears the recorded writes so that known losses are not reported again. */
  void reset() {
    entries.clear();
  }

  private static Optional<String> difference(String key, Entry expected, Optional<Entry> found) {
    if (found.isEmpty()) {
      return Optional.of("%s is missing; expected %s".formatted(key, expected));
    }
    if (!found.get().value.equals(expected.value)) {
      return Optional.of("%s reverted to %s after %s".formatted(key, found.get(), expected));
    }
    if (found.get().revision != expected.revision) {
      return Optional.of("%s was applied twice: %s, %s".formatted(key, expected, found.get()));
    }
    return Optional.empty();
  }

  private static Map<String, Entry> dump(ManagerProcess manager) throws IOException {
    Path file = manager.directory().resolve("dump.txt");
    String response = manager.call("dump " + file);
    if (!response.equals("ok")) {
      throw new AssertionError("failed to dump a manager's state: " + response);
    }
    Map<String, Entry> found = new HashMap<>();
    for (String line : Files.readAllLines(file)) {
      String[] parts = line.split(" ");
      found.put(parts[0], new Entry(Long.parseLong(parts[1]), parts[2]));
    }
    return found;
  }

  private boolean allManagersAgree(String request) {
    return cluster.all().stream().map(m -> m.call(request)).distinct().count() == 1;
  }

  /** Returns the number of acknowledged writes and the error counts. */
  @Override
  public String toString() {
    return acknowledged + " writes acknowledged, errors " + errors;
  }

  /** Abandons all unacknowledged writes. */
  @Override
  public void close() {
    stopping = true;
    closed = true;
  }
}
