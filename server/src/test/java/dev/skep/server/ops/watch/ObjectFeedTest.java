package dev.skep.server.ops.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.rest.InMemoryManager;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the object feed that all watchers share, including its handling of slow subscribers. */
class ObjectFeedTest {
  private static final RandomGenerator RANDOM = RandomGenerator.getDefault();
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(2);
  private static final int SUBSCRIBER_COUNT = 2_000;

  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();

  @BeforeEach
  void start() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  /**
   * A subscriber that records its messages. A slow subscriber reports a full buffer after the first
   * message, whereas a fast one accepts all messages.
   */
  private static final class RecordingSink implements EventSink {
    final List<String> messages = new CopyOnWriteArrayList<>();
    volatile boolean slow;
    volatile boolean closed;
    volatile Runnable drained = () -> {};

    RecordingSink(boolean slow) {
      this.slow = slow;
    }

    void catchUp() {
      slow = false;
      drained.run();
    }

    boolean hasReceived(String reason) {
      return messages.stream().anyMatch(text -> text.contains('"' + reason + '"'));
    }

    @Override
    public void write(Buffer text) {
      messages.add(text.toString());
    }

    @Override
    public void write(EncodedChangeBatch batch) {
      write(batch.text());
    }

    @Override
    public boolean isFull() {
      return slow && !messages.isEmpty();
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void end() {
      closed = true;
    }

    @Override
    public void abort() {
      closed = true;
    }

    @Override
    public void onDrain(Runnable action) {
      drained = action;
    }

    @Override
    public void onClose(Runnable action) {
      // This subscriber never disconnects on its own.
    }
  }

  private void setWaitReason(String marker) {
    Reason reason = ReasonCode.NETWORK_MISSING.of(marker);
    Mutation mutation = new Mutation.SetWaitReason(Kind.NODE, InMemoryManager.SELF, reason);
    manager
        .store()
        .commit(Transaction.of(Id.random(RANDOM), List.of(mutation)))
        .toCompletableFuture()
        .join();
  }

  private RecordingSink reader(ObjectFeed feed, boolean slow, Revision after) {
    RecordingSink reader = new RecordingSink(slow);
    feed.subscribe(manager.store(), after, reader);
    return reader;
  }

  private static void await(String alias, Stream<RecordingSink> readers, String reason) {
    List<RecordingSink> all = readers.toList();
    Awaitility.await(alias)
        .atMost(Duration.ofSeconds(60))
        .until(() -> all.stream().allMatch(reader -> reader.hasReceived(reason)));
  }

  @Test
  void slowSubscribersSkipIntermediateChangesWithoutBlockingOthers() {
    ObjectFeed feed =
        new ObjectFeed(vertx, InstantSource.system(), BATCH_INTERVAL, Duration.ofHours(1));
    Revision now = manager.store().state().revision();
    List<RecordingSink> slow =
        Stream.generate(() -> reader(feed, true, now)).limit(SUBSCRIBER_COUNT).toList();
    RecordingSink fast = reader(feed, false, now);
    setWaitReason("first");
    await("all subscribers", Stream.concat(slow.stream(), Stream.of(fast)), "first");
    for (int i = 0; i < 500; i++) {
      setWaitReason("change " + i);
    }
    await("the fast subscriber", Stream.of(fast), "change 499");
    assertThat(slow).allSatisfy(reader -> assertThat(reader.messages).hasSize(1));

    slow.forEach(RecordingSink::catchUp);
    await("the slow subscribers", slow.stream(), "change 499");
    assertThat(slow).allSatisfy(reader -> assertThat(reader.messages).hasSize(2));
    assertThat(slow.getFirst().messages.getLast()).doesNotContain("change 498");
  }

  @Test
  void sendsConditionThatChangesWithoutACommit() {
    AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    ObjectFeed feed = new ObjectFeed(vertx, now::get, BATCH_INTERVAL, Duration.ofHours(1));
    RecordingSink reader = reader(feed, false, manager.store().state().revision());
    manager
        .store()
        .commit(Transaction.of(Id.random(RANDOM), Samples.create(Samples.spec("web", 1))));
    await("the task", Stream.of(reader), "verifying that new tasks are stable");

    now.set(Instant.now().plusSeconds(10));

    await("the condition", Stream.of(reader), "1/1 tasks running");
  }

  @Test
  void disconnectsStalledSubscriber() {
    ObjectFeed feed =
        new ObjectFeed(vertx, InstantSource.system(), BATCH_INTERVAL, Duration.ofMillis(20));
    Revision now = manager.store().state().revision();
    RecordingSink stuck = reader(feed, true, now);
    RecordingSink fast = reader(feed, false, now);
    Awaitility.await("the stream is closed").until(() -> stuck.closed);
    assertThat(fast.closed).isFalse();
  }

  @Test
  void subscriberWithUnknownRevisionGetsCompactedError() {
    ObjectFeed feed =
        new ObjectFeed(vertx, InstantSource.system(), BATCH_INTERVAL, Duration.ofHours(1));
    RecordingSink ahead = reader(feed, false, new Revision(1_000_000));
    Awaitility.await("the stream is closed").until(() -> ahead.closed);
    assertThat(ahead.messages).singleElement().asString().contains(ErrorResponse.COMPACTED);
  }
}
