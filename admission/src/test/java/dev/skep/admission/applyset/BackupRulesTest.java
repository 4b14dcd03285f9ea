package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BackupRulesTest {
  private static final Node NODE = Samples.node("a");

  private final AdmissionFixture cluster =
      AdmissionFixture.with(
          new Mutation.Put(NODE), new Mutation.Put(Samples.backup("nightly", "data")));

  private ScheduledBackup backup() {
    return BackupAdmission.find(cluster.state(), "nightly");
  }

  private AdmittedRequest delete(ClusterState state, Request request) {
    TransactionBuilder tx = new TransactionBuilder(request, "test");
    BackupRules.delete(state, tx, backup());
    return tx.build();
  }

  @Test
  void failedDownloadBlocksTheDeletionUnlessItsNodeIsDown() {
    cluster.request((state, request) ->
        VolumeRestoreAdmission.start(
            state, request, "data", new VolumeRestoreRequest("nightly", "snapshot", "data", "a")));
    cluster.request((state, request) -> VolumeRestoreAdmission.cancel(state, request, "data"));
    VolumeRestore failed = backup().restores().getLast();
    VolumeInventory download =
        VolumeInventory.EMPTY.withIncomplete(Map.of(failed.stagingVolume(), failed.stagingCopy(1)));
    cluster.and(
        List.of(new Mutation.DescribeNode(NODE.id(), NODE.description().withVolumes(download))));
    assertThat(cluster.rejection(this::delete).message()).contains(failed.stagingVolume());

    cluster.and(
        List.of(new Mutation.ReportNode(NODE.id(), new Node.Status(Node.State.DOWN, "", ""))));

    assertThat(cluster.request(this::delete).warnings())
        .singleElement()
        .asString()
        .contains("skep volume rm --force " + failed.stagingVolume());
    assertThat(cluster.state().backups()).isEmpty();
  }
}
