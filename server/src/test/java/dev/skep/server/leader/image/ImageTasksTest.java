package dev.skep.server.leader.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PushedImage;
import dev.skep.server.leader.runtime.TestLeader;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests when images are copied. The nodes of these tests already have the image. */
class ImageTasksTest {
  private static final PushedImage IMAGE = new PushedImage("web", "amd64", "a".repeat(64));

  @AutoClose private final TestLeader leader = new TestLeader();
  private final List<Id> queried = new CopyOnWriteArrayList<>();
  private final Semaphore responses = new Semaphore(0);

  private ImageArchiveStore connect(Id node) {
    queried.add(node);
    try {
      responses.acquire();
    } catch (InterruptedException e) {
      throw new ImageTransferException("interrupted");
    }
    return new ImageArchiveStore() {
      @Override
      public boolean contains(PushedImage image) {
        return true;
      }

      @Override
      public InputStream save(PushedImage image) {
        throw new AssertionError();
      }

      @Override
      public void load(InputStream archive) {
        throw new AssertionError();
      }

      @Override
      public void close() {}
    };
  }

  private void awaitActive(int count) {
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("active") == count);
  }

  @Test
  void transfersAreLimitedForEachNodeAndInTotal() {
    ImageTransferTask task = new ImageTransferTask(this::connect);
    leader.run(task);
    List<String> results = new CopyOnWriteArrayList<>();
    for (int i = 0; i < 4 * ImageTransferTask.MAX_TRANSFERS; i++) {
      task.provide(Samples.node("n" + i / 2), IMAGE, "shop", results::add);
    }

    responses.release(100);
    awaitActive(0);

    assertThat(queried).hasSize(ImageTransferTask.MAX_TRANSFERS).doesNotHaveDuplicates();
    assertThat(results).hasSize(ImageTransferTask.MAX_TRANSFERS).containsOnly("");
  }

  @Test
  void oneStackCannotTakeAllTransfersOfTheLeaderOrOfANode() {
    ImageTransferTask task = new ImageTransferTask(this::connect);
    for (int i = 0; i < ImageTransferTask.MAX_TRANSFERS; i++) {
      assertThat(task.provide(Samples.node("n" + i), IMAGE, "big", _ -> {})).isEmpty();
    }
    Node node = Samples.node("n0");

    assertThat(task.provide(Samples.node("next"), IMAGE, "big", _ -> {})).containsExactly("big");
    assertThat(task.provide(node, image("b"), "big", _ -> {})).containsExactly("big");
    assertThat(task.provide(node, image("c"), "shop", _ -> {})).isEmpty();
    assertThat(task.provide(node, image("d"), "blog", _ -> {})).containsOnly("big", "shop");
    assertThat(task.provide(node, IMAGE, "big", _ -> {})).isEmpty();
    assertThat(task.keys(ClusterState.EMPTY)).hasSize(ImageTransferTask.MAX_TRANSFERS + 1);

    responses.release(100);
    leader.run(task);
    await().atMost(Duration.ofMinutes(1)).until(() -> task.keys(ClusterState.EMPTY).isEmpty());
    assertThat(task.provide(Samples.node("next"), IMAGE, "big", _ -> {})).isEmpty();
  }

  private static PushedImage image(String digit) {
    return new PushedImage("web", "amd64", digit.repeat(64));
  }

  @Test
  void transferThatAnElectionInterruptsReportsNothingAndCanBeRequestedAgain() throws Exception {
    ImageTransferTask task = new ImageTransferTask(this::connect);
    leader.run(task);
    CompletableFuture<String> result = new CompletableFuture<>();
    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);
    await().atMost(Duration.ofMinutes(1)).until(() -> !queried.isEmpty());

    leader.depose();
    awaitActive(0);
    assertThat(result).isNotDone();

    leader.elect();
    responses.release();
    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);
    assertThat(result.get(1, TimeUnit.MINUTES)).isEmpty();
  }

  @Test
  void unexpectedExceptionIsReportedToTheNode() throws Exception {
    ImageTransferTask task =
        new ImageTransferTask(_ -> {
          throw new IllegalStateException("injected");
        });
    leader.run(task);
    CompletableFuture<String> result = new CompletableFuture<>();

    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);

    assertThat(result.get(1, TimeUnit.MINUTES)).startsWith("internal error");
    awaitActive(0);
    assertThat(leader.metric("failures")).isOne();
  }

  @Test
  void spareCopiesAreCheckedWhenANodeLeaves() {
    leader.commit(new Mutation.Put(Samples.node("a")), new Mutation.Put(Samples.node("b")));
    leader.commit(Samples.create(Samples.spec("pulled", 1)));
    leader.run(new ImageReplicationTask(this::connect));
    assertThat(leader.metric("active")).isZero();
    ServiceSpec spec = Samples.spec("web", 1);
    leader.commit(
        Samples.create(
            spec.withTask(
                spec.task().withContainer(spec.task().container().withImage(IMAGE.toString())))));
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("step_duration_seconds") > 0);
    assertThat(queried).isEmpty();

    leader.commit(new Mutation.Delete(Kind.NODE, Samples.id("b")));

    await().atMost(Duration.ofMinutes(1)).until(() -> queried.contains(Samples.id("a")));
  }
}
