package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.gzip;
import static dev.skep.server.leader.image.TestImage.layer;
import static dev.skep.server.leader.image.TestNodes.ANN;
import static dev.skep.server.leader.image.TestNodes.BOB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.server.leader.image.TestNodes.Host;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileLayerStoreTest {
  private static final byte[] BASE = layer(1, 20_000);
  private static final byte[] TOP = layer(2, 1_000);
  private static final TestImage OLD = TestImage.of("web", BASE, layer(3, 1_000));
  private static final TestImage NEW = TestImage.of("web", BASE, TOP);

  private final TestNodes nodes;
  private final Host host;
  private final LayerStore store;

  FileLayerStoreTest(@TempDir Path directory) {
    nodes = new TestNodes(directory, 1, 0);
    host = nodes.host(0);
    store = host.store;
  }

  private static List<String> digests(LayerStore store) throws IOException {
    return store.query(LayerQuery.ALL).blobs().stream().map(Blob::digest).toList();
  }

  private void maintainAfter(Duration time, LayerStore target) throws IOException {
    nodes.nanos.addAndGet(time.toNanos());
    target.maintain();
  }

  @Test
  void unusedStoreCreatesNoFilesAndRejectedLayerLeavesNone() throws IOException {
    assertThat(digests(store)).isEmpty();
    assertThat(host.directory).doesNotExist();

    assertThatThrownBy(() -> store.write(digest(BASE), ANN, new ByteArrayInputStream(TOP)))
        .hasMessageContaining("does not match");

    assertThat(host.files("blobs")).isEmpty();
    assertThat(host.files("uploads")).isEmpty();
  }

  @Test
  void restartKeepsImagesAndFinishedLayersButNoPartialOnes() throws IOException {
    Image record = OLD.storeIn(store, ANN);
    store.write(digest(TOP), ANN, new ByteArrayInputStream(gzip(TOP)));
    Files.write(host.directory.resolve("uploads/partial"), BASE);
    Files.writeString(host.directory.resolve("refs/corrupt.json"), "{");

    LayerStore restarted = host.open();
    maintainAfter(Duration.ZERO, restarted);

    assertThat(restarted.query(LayerQuery.ALL).images()).containsExactly(record);
    assertThat(digests(restarted)).containsAll(record.digests()).contains(digest(TOP));
    assertThat(host.files("uploads")).isEmpty();
    maintainAfter(FileLayerStore.LEASE, restarted);
    assertThat(digests(restarted)).hasSameElementsAs(record.digests());
  }

  @Test
  void removalFreesOnlyLayersThatNoImageAndNoPushNeeds() throws IOException {
    Image old = OLD.storeIn(store, ANN);
    Image current = NEW.storeIn(store, ANN);
    store.remove(old);
    assertThat(digests(store)).hasSameElementsAs(current.digests());

    store.query(BOB.keep(List.of(digest(BASE))));
    store.remove(current);
    assertThat(digests(store)).containsExactly(digest(BASE));

    maintainAfter(FileLayerStore.LEASE, store);
    assertThat(host.files("blobs")).isEmpty();
    assertThatThrownBy(() -> store.commit(current, BOB)).hasMessageContaining("no longer has");
  }

  @Test
  void removalThatWasDecidedBeforeAPushHasNoEffectEvenIfTheClockStandsStill() throws IOException {
    Image seen = NEW.storeIn(store, ANN);
    NEW.storeIn(store, BOB);

    store.remove(seen);

    assertThat(store.query(LayerQuery.ALL).images().getFirst().pushedBy())
        .containsExactly(ANN.name(), BOB.name());
    assertThat(digests(store)).hasSameElementsAs(seen.digests());
  }

  @Test
  void modifiedFileStopsCountingUntilItIsVerified() throws IOException {
    NEW.storeIn(store, ANN);
    Files.setLastModifiedTime(host.fileOf(BASE), FileTime.fromMillis(0));
    Files.write(host.fileOf(TOP), new byte[1]);
    assertThat(digests(store)).doesNotContainAnyElementsOf(NEW.layers());

    store.maintain();

    assertThat(digests(store)).contains(digest(BASE));
    assertThat(host.files("blobs")).hasSize(2);
  }

  @Test
  void unreadableFileStopsCountingAndCanBeReplaced() throws IOException {
    NEW.storeIn(store, ANN);
    Path file = host.fileOf(BASE);
    Files.delete(file);
    Files.createDirectory(file);

    assertThatThrownBy(() -> store.verify(digest(BASE))).isInstanceOf(IOException.class);
    assertThat(digests(store)).doesNotContain(digest(BASE));

    NEW.storeIn(store, ANN);
    assertThat(file).hasBinaryContent(BASE);
  }

  @Test
  void silentCorruptionIsFoundByThePeriodicVerification() throws IOException {
    NEW.storeIn(store, ANN);
    host.corrupt(BASE);

    maintainAfter(FileLayerStore.VERIFY_INTERVAL, store);

    assertThat(digests(store)).contains(digest(TOP)).doesNotContain(digest(BASE));
  }

  @Test
  void paddedLayerIsRejectedBecauseOtherImagesWouldShareIt() throws IOException {
    ByteArrayOutputStream padded = new ByteArrayOutputStream();
    padded.write(gzip(BASE));
    byte[] empty = gzip(new byte[0]);
    while (padded.size() < 10 * BASE.length) {
      padded.write(empty);
    }

    assertThatThrownBy(
            () -> store.write(digest(BASE), ANN, new ByteArrayInputStream(padded.toByteArray())))
        .hasMessageContaining("larger than its content");
  }
}
