package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.gzip;
import static dev.skep.server.leader.image.TestImage.layer;
import static dev.skep.server.leader.image.TestNodes.ANN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.server.leader.image.TestNodes.Host;
import java.io.ByteArrayInputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImageLoaderTest {
  private static final byte[] BASE = new byte[16 << 20];
  private static final byte[] TOP = layer(2, 1_000);
  private static final TestImage OLD = TestImage.of("web", BASE, layer(3, 1_000));
  private static final TestImage NEW = TestImage.of("web", BASE, TOP);
  private static final TestImage SMALL = TestImage.of("small", TOP, TOP);

  private final TestNodes nodes;
  private final Host target;

  ImageLoaderTest(@TempDir Path directory) {
    nodes = new TestNodes(directory, 1, 2);
    target = nodes.host(2);
  }

  private void pushLargeImage() throws Exception {
    nodes.cluster().upload(NEW.layers().getFirst(), 0, ANN, new ByteArrayInputStream(gzip(BASE)));
    nodes.push(NEW, ANN);
  }

  @Test
  void sourceThatStallsIsNotUsedForAnyLayerOfTheNextAttempt() throws Exception {
    TestImage image = TestImage.of("two", TOP, layer(4, 1_000));
    nodes.push(image, ANN);
    AtomicInteger stalls = new AtomicInteger();
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    nodes
        .host(0)
        .intercept((method, arguments) -> {
          if (method.equals("read") && image.layers().containsAll(arguments)) {
            stalls.incrementAndGet();
            stalled.complete(true);
            try {
              new CountDownLatch(1).await();
            } catch (InterruptedException e) {
              throw new InterruptedIOException();
            }
          }
        });
    target.beforeLoad =
        () -> {
          stalled.join();
          target.beforeLoad = () -> {};
          throw new RuntimeFailure.Unavailable("no progress", new TimeoutException());
        };

    nodes.load(2, image);

    assertThat(target.images).containsKey(image.name());
    assertThat(stalls).hasValue(1);
  }

  @Test
  void sendsOnlyMissingLayersAndAllOfThemIfTheBaseWasPruned() throws Exception {
    pushLargeImage();
    target.images.put("base", OLD.layers());
    // Reading the omitted layer would fail.
    nodes.host(0).corrupt(BASE);

    nodes.load(2, NEW);
    nodes.load(2, NEW);

    assertThat(target.archives)
        .singleElement()
        .satisfies(files -> assertThat(files).hasSize(6).containsKeys("index.json", "oci-layout"));
    assertThat(nodes.host(0).files("blobs")).hasSize(3);

    target.images.remove(NEW.name());
    target.beforeLoad = target.images::clear;
    nodes.load(2, NEW);

    assertThat(target.images).containsOnlyKeys(NEW.name());
    assertThat(target.archives.getLast()).hasSize(7);
  }

  @Test
  void loadsShareNoNameOfABlob() throws Exception {
    nodes.push(SMALL, ANN);
    nodes.load(1, SMALL);
    nodes.load(2, SMALL);

    assertThat(target.archives.getFirst().keySet())
        .filteredOn(nodes.host(1).archives.getFirst()::containsKey)
        .containsOnly("manifest.json", "index.json", "oci-layout");
  }

  @Test
  void forgedLayerCreatesNoImageAndAnotherCopyIsUsed() throws Exception {
    nodes.push(SMALL, ANN);
    nodes.host(0).corrupt(TOP);

    nodes.load(2, SMALL);

    assertThat(target.archives).hasSize(2);
    assertThat(target.archives.getFirst()).doesNotContainKeys("manifest.json", "index.json");
    assertThat(nodes.cluster().findOnlyHolder(SMALL.reference())).contains(nodes.host(1).name());

    nodes.host(1).corrupt(TOP);
    assertThatThrownBy(() -> nodes.load(0, SMALL))
        .hasMessageContainingAll("does not match", "skep image push small");
    assertThat(nodes.host(0).images).isEmpty();
    assertThat(nodes.cluster().isLost(SMALL.reference())).isTrue();
  }

  @Test
  void workerCannotReplaceTheLayersOfAnImage() throws Exception {
    LayerStore worker = nodes.host(1).store;
    SMALL.storeIn(worker, ANN);
    byte[] forged = layer(4, 100);
    worker.write(digest(forged), ANN, new ByteArrayInputStream(forged));
    worker.commit(new Image(SMALL.name(), List.of(digest(forged)), Instant.EPOCH, List.of()), ANN);

    nodes.load(2, SMALL);

    assertThat(target.archives.getFirst().values()).contains(TOP).doesNotContain(forged);
  }

  @Test
  void imageThatDoesNotFitTwiceIsNotSent() throws Exception {
    nodes.push(SMALL, ANN);
    target.engineSpace = 3L * TOP.length - 1;

    assertThatThrownBy(() -> nodes.load(2, SMALL))
        .matches(e -> ConfigErrorClassifier.isOutOfSpace(String.valueOf(e.getMessage())))
        .hasMessageNotContaining("skep image push");
    assertThat(target.archives).isEmpty();

    target.engineSpace = 3L * TOP.length;
    nodes.load(2, SMALL);
  }
}
