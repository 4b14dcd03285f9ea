package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.gzip;
import static dev.skep.server.leader.image.TestImage.layer;
import static dev.skep.server.leader.image.TestNodes.ANN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.LoadResult;
import dev.skep.server.leader.image.LayerTransfers.Receive;
import dev.skep.server.leader.image.LayerTransfers.Send;
import dev.skep.server.leader.image.TestNodes.Host;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the transfers over data connections. Node 0 is the leader, and nodes 3 to 6 are workers.
 */
@Timeout(120)
class LayerTransfersTest {
  private static final byte[] LARGE = layer(1, LayerStores.SMALL_BYTES);
  private static final byte[] SMALL = layer(2, 100_000);
  private static final TestImage LARGE_IMAGE = TestImage.of("large", LARGE);
  private static final TestImage IMAGE = TestImage.of("web", SMALL, layer(3, 512), SMALL);

  private final TestNodes nodes;

  /** Behaves like a node's transfers, except for the methods that a test overrides. */
  private static class FaultyTransfers implements LayerTransfers {
    private final LayerTransfers real;

    FaultyTransfers(Host host) {
      real = host.transfers;
    }

    @Override
    public void send(Send request) throws IOException, InterruptedException {
      real.send(request);
    }

    @Override
    public void receive(Receive request) throws IOException, InterruptedException {
      real.receive(request);
    }

    @Override
    public LoadResult load(Load request) throws IOException, InterruptedException {
      return real.load(request);
    }
  }

  LayerTransfersTest(@TempDir Path directory) {
    nodes = new TestNodes(directory, 3, 4).withDataConnections();
  }

  @AfterEach
  void leavesNoConnectionOrPartialFile() {
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            nodes.data.openEnds() == 0
                && nodes.hosts.stream().allMatch(host -> host.files("uploads").isEmpty()));
  }

  private Host host(int index) {
    return nodes.host(index);
  }

  private void store(TestImage image, int... indexes) throws IOException {
    for (int index : indexes) {
      image.storeIn(host(index).store, ANN);
    }
  }

  private void upload(InputStream content) throws InterruptedException {
    nodes.cluster().upload(LARGE_IMAGE.layers().getFirst(), LARGE.length, ANN, content);
  }

  private void forbidLayersInTunnels(TestImage image) {
    for (Host host : nodes.hosts) {
      host.intercept((method, arguments) -> {
        if (method.matches("read|write")
            && image.layers().contains(arguments.getFirst().toString())) {
          throw new IOException("a layer passed through the leader");
        }
      });
    }
  }

  @Test
  void leaderSendsNoBytesForAnyNumberOfNodesAndQueriesOnlyHolders() throws Exception {
    store(IMAGE, 0, 6);
    forbidLayersInTunnels(IMAGE);
    nodes.load(6, IMAGE);
    nodes.load(0, IMAGE);
    assertThat(nodes.data.bytes()).isZero();
    AtomicInteger bystanderQueries = new AtomicInteger();
    host(5).intercept((method, _) -> bystanderQueries.incrementAndGet());

    for (int index = 1; index <= 4; index++) {
      nodes.load(index, IMAGE);

      assertThat(host(index).images).containsKey(IMAGE.name());
      assertThat(host(0).sentBytes).hasValue(0);
      assertThat(host(6).sentBytes.get() / SMALL.length).isEqualTo(index);
    }
    assertThat(bystanderQueries).hasValue(0);
  }

  @Test
  void parallelLoadsAreDistributedOverTheHolders() throws Exception {
    store(IMAGE, 1, 2);
    Phaser allLoading = new Phaser(4);
    List<TransferThread<Boolean>> loads = new ArrayList<>();
    for (int index : List.of(3, 4, 5, 6)) {
      host(index).beforeLoad = allLoading::arriveAndAwaitAdvance;
      loads.add(
          TransferThread.start(() -> {
            nodes.load(index, IMAGE);
            return true;
          }));
    }
    for (TransferThread<Boolean> load : loads) {
      load.await();
    }

    assertThat(List.of(1, 2)).allMatch(index -> host(index).sentBytes.get() / SMALL.length == 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void damagedCopyCreatesNoImageAndIsRepaired(int target) throws Exception {
    store(IMAGE, 0, 1);
    host(1).corrupt(SMALL);

    nodes.load(target, IMAGE);

    assertThat(host(target).archives).hasSize(2);
    assertThat(host(target).archives.getFirst()).doesNotContainKeys("manifest.json", "index.json");
    assertThat(nodes.lostCopies).hasValue(1);
    assertThat(nodes.repair(IMAGE)).isEqualTo(nodes.names(0, 1));
  }

  @ParameterizedTest
  @CsvSource({"99999, true", "100001, true", "100000, false"})
  void holderThatSendsTheWrongLengthOrDisconnectsIsReplaced(int length, boolean ends)
      throws Exception {
    store(IMAGE, 0, 1);
    host(1).transfers =
        new FaultyTransfers(host(1)) {
          @Override
          public void send(Send request) throws IOException {
            try (BlobConnection peer = new BlobConnection(nodes.data, request.ticket())) {
              peer.readMessage();
              BlobConnection.BlobOutput output = peer.writeBlob();
              output.write(Arrays.copyOf(SMALL, length), 0, length);
              if (ends) {
                output.end();
              }
            }
          }
        };

    nodes.load(3, IMAGE);

    assertThat(host(3).archives).hasSize(2);
    assertThat(host(3).archives.getFirst()).doesNotContainKeys("manifest.json", "index.json");
    assertThat(host(3).archives.getLast().values()).contains(SMALL);
  }

  @Test
  void truncatedFileIsNotServedAndStartsARepair() throws Exception {
    store(IMAGE, 0, 1);
    Files.write(host(1).fileOf(SMALL), Arrays.copyOf(SMALL, 10));

    nodes.load(3, IMAGE);

    assertThat(host(3).archives).hasSize(1);
    assertThat(nodes.lostCopies).hasValue(1);
  }

  @Test
  void nodeDoesNotWaitForAHolderThatTheLeaderCannotReach() throws Exception {
    store(IMAGE, 1);
    host(1).transfers =
        new FaultyTransfers(host(1)) {
          @Override
          public void send(Send request) throws IOException {
            throw new IOException("no tunnel", new UnreachableException("restarting"));
          }
        };

    // The node's own error would be a timeout.
    assertThatThrownBy(() -> nodes.load(3, IMAGE)).hasMessageContaining("no tunnel");
  }

  @Test
  void onlyHolderIsTriedAgainAfterALostConnection() throws Exception {
    store(IMAGE, 1);
    AtomicInteger calls = new AtomicInteger();
    host(1).transfers =
        new FaultyTransfers(host(1)) {
          @Override
          public void send(Send request) throws IOException, InterruptedException {
            if (calls.incrementAndGet() == 1) {
              nodes.data.open(request.ticket()).close();
            } else {
              super.send(request);
            }
          }
        };

    nodes.load(3, IMAGE);

    assertThat(host(3).archives).hasSize(2);
  }

  @Test
  void falseAccusationDeletesNoCopy() throws Exception {
    store(IMAGE, 0, 1);
    host(3).transfers =
        new FaultyTransfers(host(3)) {
          @Override
          public LoadResult load(Load request) {
            return new LoadResult(LoadResult.Outcome.HOLDER_FAILED, 0, digest(SMALL), "damaged");
          }
        };

    assertThatThrownBy(() -> nodes.load(3, IMAGE))
        .hasMessageContaining("damaged")
        .hasMessageNotContaining("skep image push");

    assertThat(nodes.lostCopies).hasValue(0);
    assertThat(nodes.cluster().list().getFirst().nodes()).isEqualTo(nodes.names(0, 1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeReadsOnlyTheLayersOfItsImageAndOnlyOnce(boolean repeat) throws Exception {
    TestImage secret = TestImage.of("secret", layer(9, 100));
    store(IMAGE, 0, 1);
    store(secret, 1);
    host(3).transfers =
        new FaultyTransfers(host(3)) {
          @Override
          public LoadResult load(Load request) throws IOException {
            try (BlobConnection peer =
                new BlobConnection(nodes.data, request.tickets().getFirst())) {
              assertThat(peer.request(digest(SMALL))).hasBinaryContent(SMALL);
              String next = (repeat ? IMAGE : secret).layers().getFirst();
              assertThatThrownBy(() -> peer.request(next).read()).isInstanceOf(IOException.class);
            }
            return new LoadResult(LoadResult.Outcome.LOADED, 0, "", "");
          }
        };

    nodes.load(3, IMAGE);
  }

  @Test
  void storedDigestThatOnlyAWorkerClaimsIsNotTrusted() throws Exception {
    byte[] forged = gzip(new byte[LARGE.length]);
    Blob claim =
        new Blob(LARGE_IMAGE.layers().getFirst(), digest(forged), forged.length, LARGE.length);
    host(3)
        .local
        .store()
        .write(
            ANN,
            file -> {
              file.write(forged);
              return claim;
            });
    store(LARGE_IMAGE, 3);

    assertThatThrownBy(() -> nodes.load(4, LARGE_IMAGE)).hasMessageContaining("does not match");
    assertThat(host(4).images).isEmpty();
    assertThat(nodes.repair(LARGE_IMAGE)).isEqualTo(nodes.names(3));

    store(LARGE_IMAGE, 0);
    nodes.load(5, LARGE_IMAGE);
    assertThat(host(5).archives).hasSize(1);
  }

  @Test
  void differentlyCompressedCopyOnAWorkerReplacesADamagedOne() throws Exception {
    host(3).store.write(digest(SMALL), ANN, new ByteArrayInputStream(gzip(SMALL)));
    store(IMAGE, 0, 3);
    host(0).corrupt(SMALL);

    nodes.load(4, IMAGE);

    assertThat(host(4).archives.getLast().values()).contains(gzip(SMALL));
  }

  @Test
  void archiveInflatesOnlyUntrustedLayersAndConfinesThemToTheirEntry() throws Exception {
    byte[] stored = gzip(SMALL);
    Id holder = host(3).node.id();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ImageArchive archive = new ImageArchive(output);
    Layer understated =
        new Layer(holder, new Blob(digest(SMALL), digest(stored), 10, SMALL.length), false);
    assertThatThrownBy(() -> archive.addLayer(understated, new ByteArrayInputStream(stored)))
        .hasMessageContaining("larger than its holder reported");
    assertThat(output.size()).isLessThanOrEqualTo(512 + 10);

    // Inflating would reveal the wrong diff ID.
    Blob blob = new Blob(digest(new byte[0]), digest(stored), stored.length, 0);
    archive.addLayer(new Layer(holder, blob, true), new ByteArrayInputStream(stored));
  }

  @Test
  void nodeReportsThatAnImageDoesNotFitBeforeItReadsALayer() throws Exception {
    store(IMAGE, 0, 1);
    host(3).engineSpace = SMALL.length;

    assertThatThrownBy(() -> nodes.load(3, IMAGE)).hasMessageContaining("no space left on device");
    assertThat(nodes.data.bytes()).isZero();
  }

  @Test
  void repairBypassesTheLeader() throws Exception {
    store(LARGE_IMAGE, 0, 3);
    forbidLayersInTunnels(LARGE_IMAGE);

    assertThat(nodes.repair(LARGE_IMAGE)).isEqualTo(nodes.names(0, 1, 3));
    assertThat(host(0).sentBytes).hasValue(0);
  }

  @Test
  void secondCopyIsWrittenDuringTheUpload() throws Exception {
    byte[] stored = gzip(LARGE);
    AtomicLong copiedBeforeTheEnd = new AtomicLong();
    upload(
        new ByteArrayInputStream(stored) {
          @Override
          public synchronized int read(byte[] buffer, int offset, int length) {
            if (available() > 0) {
              copiedBeforeTheEnd.set(nodes.data.bytes());
            }
            return super.read(buffer, offset, length);
          }
        });

    assertThat(copiedBeforeTheEnd).hasValueGreaterThan(LARGE.length / 2);
    assertThat(host(1).fileOf(LARGE)).hasBinaryContent(stored);
    assertThat(nodes.push(LARGE_IMAGE, ANN).nodes()).isEqualTo(nodes.names(0, 1));
    assertThat(nodes.data.bytes() / LARGE.length).isOne();
  }

  @Test
  void rejectedUploadLeavesNoSecondCopy() {
    assertThatThrownBy(() -> upload(new ByteArrayInputStream(LARGE, 0, LARGE.length - 1)))
        .hasMessageContaining("does not match");

    leavesNoConnectionOrPartialFile();
    assertThat(nodes.hosts).allMatch(host -> host.files("blobs").isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pushReplacesASecondHolderThatFails(boolean connects) throws Exception {
    host(1).transfers =
        new FaultyTransfers(host(1)) {
          @Override
          public void receive(Receive request) throws IOException, InterruptedException {
            if (connects) {
              nodes.data.open(request.ticket()).close();
            }
            throw new IOException("read-only file system");
          }
        };

    upload(new ByteArrayInputStream(LARGE));

    assertThat(nodes.push(LARGE_IMAGE, ANN).nodes()).isEqualTo(nodes.names(0, 2));
  }

  /** The second holder stops before it connects, while it reads, or before it responds. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, Integer.MAX_VALUE})
  void uploadContinuesWithoutASecondHolderThatHangs(int bytesToRead) throws Exception {
    DataTickets.Pair tickets = nodes.data.issue(host(0).node.id(), host(1).node.id()).orElseThrow();
    Callable<Boolean> receiver =
        () -> {
          if (bytesToRead == 0) {
            new CountDownLatch(1).await();
          }
          try (BlobConnection peer = new BlobConnection(nodes.data, tickets.second())) {
            var _ = peer.readBlob().readNBytes(bytesToRead);
            new CountDownLatch(1).await();
          }
          return true;
        };

    try (UploadMirror mirror =
        new UploadMirror(
            new ByteArrayInputStream(LARGE),
            new BlobConnection(nodes.data, tickets.first()),
            "second",
            receiver,
            Duration.ofMillis(200))) {
      mirror.commit(host(0).store.write(LARGE_IMAGE.layers().getFirst(), ANN, mirror));
    }
  }
}
