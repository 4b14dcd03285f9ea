package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.layer;
import static dev.skep.server.leader.image.TestNodes.ANN;
import static dev.skep.server.leader.image.TestNodes.BOB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.api.wire.rest.PushedImageView;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterImagesTest {
  private static final byte[] BASE = layer(1, 20_000);
  private static final byte[] TOP = layer(2, 1_000);
  private static final TestImage OLD = TestImage.of("web", BASE, layer(3, 1_000));
  private static final TestImage NEW = TestImage.of("web", BASE, TOP);

  private final Path directory;
  private final TestNodes nodes;

  ClusterImagesTest(@TempDir Path directory) {
    this.directory = directory;
    this.nodes = new TestNodes(directory, 3, 1);
  }

  private PushedImageView pushWithoutUpload(TestImage image, byte[] config) throws Exception {
    return nodes.cluster().push(image.reference(), config, ANN, Instant.EPOCH);
  }

  private void setDiskPressure(int index) {
    Node node = nodes.host(index).node;
    DiskPressure pressure = new DiskPressure(DiskPressure.Content.IMAGES, false, 90);
    nodes.host(index).node = node.withDescription(node.description().withDiskPressure(pressure));
  }

  @Test
  void twoManagersStoreEachImageAndOnlyNewLayersAreMissing() throws Exception {
    assertThat(nodes.push(OLD, ANN).nodes()).isEqualTo(nodes.names(0, 1));

    assertThat(nodes.check(NEW, BOB)).containsExactly(digest(TOP));
    assertThat(pushWithoutUpload(NEW, new byte[0]))
        .isEqualTo(new PushedImageView(NEW.name(), List.of(), List.of(), List.of()));
    assertThat(pushWithoutUpload(NEW, NEW.config()).missing()).containsExactly(digest(TOP));
    assertThat(nodes.push(NEW, BOB).nodes()).isEqualTo(nodes.names(0, 1));

    assertThat(nodes.host(2).files("blobs")).isEmpty();
    assertThat(nodes.cluster().list())
        .hasSize(2)
        .allSatisfy(
            image -> assertThat(image.bytes() - image.uniqueBytes()).isEqualTo(BASE.length));
  }

  @Test
  void knownImageNeedsNoUploadUnderAnotherName() throws Exception {
    nodes.push(NEW, ANN);

    assertThat(pushWithoutUpload(TestImage.of("staging", BASE, TOP), new byte[0]).nodes())
        .hasSize(2);
  }

  @Test
  void rejectsConfigurationThatDoesNotMatchTheReference() {
    assertThatThrownBy(() -> pushWithoutUpload(NEW, OLD.config()))
        .hasMessageContaining("different image");
    PushedImage arm = new PushedImage("web", "arm64", NEW.reference().digest());
    assertThatThrownBy(() -> new ImageConfig(arm, NEW.config()))
        .hasMessageContaining("linux/arm64");
    assertThatThrownBy(() -> nodes.cluster().push(arm, NEW.config(), ANN, Instant.EPOCH))
        .hasMessageContaining("--platform");
  }

  @Test
  void oneCopyIsConfirmedOnlyIfNoOtherNodeIsUp() throws Exception {
    TestNodes pair = new TestNodes(directory, 1, 1);
    pair.host(1).reachable = false;
    NEW.storeIn(pair.host(0).store, ANN);
    assertThatThrownBy(() -> pair.cluster().push(NEW.reference(), new byte[0], ANN, Instant.EPOCH))
        .hasMessageContainingAll("on 2 nodes", pair.host(1).name() + " is unreachable")
        .isInstanceOfSatisfying(
            ImageTransferException.class, error -> assertThat(error.isUnreachable()).isTrue());

    pair.host(1).markDown();
    PushedImageView pushed = pair.push(NEW, ANN);

    assertThat(pushed.nodes()).isEqualTo(pair.names(0));
    assertThat(pushed.warnings()).singleElement().asString().contains("all other nodes are down");
    assertThat(new TestNodes(directory, 1, 0).push(NEW, ANN).warnings()).isEmpty();
  }

  @Test
  void largeLayerGoesToANodeThatHasRoomForIt() throws Exception {
    nodes.host(3).capacity = 1L << 40;

    nodes.cluster().upload(digest(TOP), 200L << 30, ANN, new ByteArrayInputStream(TOP));

    assertThat(nodes.host(3).files("blobs")).hasSize(1);
  }

  @Test
  void secondHolderCanLeaveOnlyAfterTheRepair() throws Exception {
    nodes.push(OLD, ANN);
    nodes.push(NEW, ANN);
    assertThat(lostWithout(1)).isEmpty();

    nodes.host(0).reachable = false;
    assertThat(lostWithout(1)).containsExactly(NEW.reference());
    assertThat(lostWithout(2)).isEmpty();
    nodes.host(1).reachable = false;
    assertThat(lostWithout(1)).containsExactly(NEW.reference());

    nodes.host(1).reachable = true;
    nodes.repair(NEW);
    assertThat(lostWithout(1)).isEmpty();
  }

  @Test
  void holdersThatLeaveTogetherDoNotRelyOnEachOther() throws Exception {
    nodes.push(NEW, ANN);
    nodes.host(0).leaving = true;
    assertThat(lostWithout(0)).isEmpty();

    nodes.host(1).leaving = true;
    assertThat(lostWithout(1)).containsExactly(NEW.reference());
    assertThat(nodes.cluster().list().getFirst().nodes()).isEmpty();

    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(2, 3));
    assertThat(lostWithout(1)).isEmpty();
  }

  @Test
  void leavingNodeConfirmsNoPush() throws Exception {
    IntStream.range(0, 3).forEach(index -> nodes.host(index).leaving = true);

    assertThatThrownBy(() -> nodes.push(NEW, ANN)).hasMessageContaining("is leaving the cluster");
  }

  @Test
  void imageThatOnlyDrainedWorkersStoreIsCopiedToAnotherWorker() throws Exception {
    nodes.push(NEW, ANN);
    nodes.host(2).capacity = 0;
    for (TestNodes.Host host : nodes.hosts.subList(0, 2)) {
      host.demote();
      host.node = host.node.withAvailability(Node.Availability.DRAIN);
    }
    assertThat(lostWithout(1)).containsExactly(NEW.reference());

    assertThat(nodes.repair(NEW)).contains(nodes.host(3).name());
    assertThat(lostWithout(1)).isEmpty();
  }

  private List<PushedImage> lostWithout(int index) throws InterruptedException {
    return new ClusterImages(nodes.stateWithService(NEW), nodes.connector())
        .findLostWithout(nodes.host(index).node.id());
  }

  @Test
  void nodeUnderDiskPressureGetsNoCopy() throws Exception {
    setDiskPressure(1);

    assertThat(nodes.push(NEW, ANN).nodes()).isEqualTo(nodes.names(0, 2));
  }

  @Test
  void copyOnANodeUnderDiskPressureStillCounts() throws Exception {
    nodes.push(NEW, ANN);
    setDiskPressure(1);

    assertThat(nodes.push(NEW, ANN).nodes()).isEqualTo(nodes.names(0, 1));
  }

  @Test
  void copiesAreReplacedAfterTheLossOfNodesAndFiles() throws Exception {
    nodes.push(NEW, ANN);
    Files.delete(nodes.host(0).fileOf(BASE));
    Files.delete(nodes.host(1).fileOf(TOP));
    assertThat(nodes.cluster().isLost(NEW.reference())).isFalse();
    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(0, 1));

    AtomicFile.deleteTree(nodes.host(0).directory);
    Files.delete(nodes.host(1).files("refs").getFirst());
    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(0, 1));

    nodes.host(0).markDown();
    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(1, 2));
    nodes.host(1).markDown();
    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(2, 3));
  }

  @Test
  void pushAsksAgainForALayerWhoseOnlyCopyIsCorrupt() throws Exception {
    NEW.storeIn(nodes.host(0).store, ANN);
    nodes.host(0).corrupt(BASE);

    assertThat(nodes.push(NEW, ANN).missing()).containsExactly(digest(BASE));
    assertThat(nodes.push(NEW, ANN).nodes()).hasSize(2);
  }

  @Test
  void removalFreesAllCopiesUnlessTheCheckObjects() throws Exception {
    nodes.push(NEW, ANN);
    assertThatThrownBy(() ->
            nodes
                .cluster()
                .remove(
                    NEW.reference(),
                    pushedBy -> {
                      throw new IllegalStateException(pushedBy.toString());
                    }))
        .hasMessageContaining(ANN.name());
    assertThat(nodes.cluster().isLost(NEW.reference())).isFalse();

    assertThat(nodes.cluster().remove(NEW.reference(), _ -> {})).isPresent();

    assertThat(nodes.hosts).allMatch(host -> host.files("blobs").isEmpty());
  }

  @Test
  void removalFreesWhatItCanAndFailsWhileANodeMayStillStoreTheImage() throws Exception {
    nodes.push(NEW, ANN);
    NEW.storeIn(nodes.host(2).store, ANN);
    nodes.host(0).failOn("remove");
    nodes.host(1).markDown();
    nodes.host(3).reachable = false;

    assertThatThrownBy(() -> nodes.cluster().remove(NEW.reference(), _ -> {}))
        .hasMessageContainingAll(
            nodes.host(0).name() + ": read-only",
            nodes.host(1).name() + " is unreachable",
            nodes.host(3).name() + " is unreachable",
            "'skep image rm " + NEW.name() + "'");
    assertThat(nodes.host(2).files("refs")).isEmpty();

    nodes.host(0).store = nodes.host(0).open();
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> nodes.cluster().remove(NEW.reference(), _ -> {}))
          .hasMessageContaining(nodes.host(1).name() + " is unreachable");
      assertThat(nodes.cluster().list()).isEmpty();
    }
  }

  @Test
  void copyOnAWorkerDoesNotReplaceOneOnAManagerThatHasRoom() throws Exception {
    NEW.storeIn(nodes.host(0).store, ANN);
    NEW.storeIn(nodes.host(3).store, ANN);
    setDiskPressure(1);
    nodes.host(2).sparePercent = 0;
    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(0, 3));

    nodes.host(2).sparePercent = 100;

    assertThat(nodes.repair(NEW)).isEqualTo(nodes.names(0, 2, 3));
  }

  @Test
  void workerCannotPreventAnUploadByClaimingALayer() throws Exception {
    TestNodes pair = new TestNodes(directory, 1, 1);
    NEW.storeIn(pair.host(1).store, ANN);

    assertThat(pair.check(NEW, ANN)).isEqualTo(NEW.layers());
    pair.host(0).sparePercent = 0;
    assertThat(pair.check(NEW, ANN)).isEmpty();
  }

  @Test
  void nodeThatRespondsButCannotWriteIsReplaced() throws Exception {
    TestNodes three = new TestNodes(directory, 1, 2);
    three.host(1).failOn("write");

    assertThat(three.push(NEW, ANN).nodes()).isEqualTo(three.names(0, 2));
    AtomicFile.deleteTree(three.host(2).directory);
    assertThat(three.repair(NEW)).isEqualTo(three.names(0, 2));
  }

  @Test
  void imageUnderANameThatWasNeverPushedIsChargedToItsDeployer() throws Exception {
    TestImage alias = new TestImage("alias", NEW.contents());
    nodes.push(NEW, ANN);
    nodes.repair(alias);
    for (byte[] blob : List.of(OLD.contents().getLast(), OLD.config())) {
      nodes.cluster().upload(digest(blob), 0, BOB, new ByteArrayInputStream(blob));
    }
    nodes.repair(OLD);

    assertThat(nodes.host(0).store.query(LayerQuery.ALL).images())
        .extracting(Image::name, Image::pushedBy)
        .contains(tuple(alias.name(), List.of(ANN.name())), tuple(OLD.name(), List.of(BOB.name())));
  }

  @Test
  void removalFailsIfAServiceWouldLoseTheContentUnderAnotherName() throws Exception {
    nodes.push(NEW, ANN);
    nodes.hosts.forEach(host -> host.failOn("commit"));
    ClusterState state = nodes.stateWithService(new TestImage("alias", NEW.contents()));

    assertThatThrownBy(
            () -> new ClusterImages(state, nodes.connector()).remove(NEW.reference(), _ -> {}))
        .hasMessageContaining("skep.invalid/alias");

    assertThat(nodes.cluster().isLost(NEW.reference())).isFalse();
  }

  @Test
  void recordFromAWorkerMustHaveAValidTimeAndShortNames() {
    for (String fields :
        List.of(
            "\"pushedBy\":[]",
            "\"pushedAt\":\"" + Instant.MAX + "\"",
            "\"pushedAt\":\"%s\",\"pushedBy\":[\"%s\"]"
                .formatted(Instant.EPOCH, "x".repeat(2_000)))) {
      String json = "{\"name\":\"%s\",%s}".formatted(NEW.name(), fields);
      assertThatThrownBy(() -> ApiCodec.decodeUntrusted(json, Image.class))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
