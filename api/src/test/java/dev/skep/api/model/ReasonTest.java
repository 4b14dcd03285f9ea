package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ReasonView;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReasonTest {
  private static final Reason NODE_DOWN =
      ReasonCode.VOLUME_NODE_DOWN
          .of("data", "node1")
          .causedBy(ReasonCode.VOLUME_WITHOUT_BACKUP.of("data", "", ""));

  @Test
  void messageIncludesArgumentsAndRemedy() {
    assertThat(NODE_DOWN.code()).isEqualTo("VolumeNodeDown");
    assertThat(NODE_DOWN.arguments()).isEqualTo(Map.of("volume", "data", "node", "node1"));
    assertThat(NODE_DOWN.message())
        .isEqualTo(
            "waiting for volume data on node node1, which is down; wait for the node, or start it;"
                + " if it is lost, run 'skep volume release data' to continue without its data,"
                + " which no backup covers");
  }

  @Test
  void countSelectsSingularOrPlural() {
    assertThat(ReasonCode.NODE_DRAINED.of("").message()).isEqualTo("is drained");
    assertThat(ReasonCode.NODE_DRAINED.of(1).message()).isEqualTo("1 is drained");
    assertThat(ReasonCode.NODE_DRAINED.of(2).message()).isEqualTo("2 are drained");
  }

  @Test
  void optionalSectionIsOmittedIfItsValueIsEmpty() {
    assertThat(ReasonCode.TASK_FAILED.of("t1", "").message())
        .isEqualTo("failure or early termination of task t1");
    assertThat(ReasonCode.TASK_FAILED.of("t1", "exit 1").message())
        .isEqualTo("failure or early termination of task t1: exit 1");
  }

  @Test
  void argumentsCannotActAsTemplatesOrCodes() {
    Reason reason = ReasonCode.TASK_FAILED.of("t1", "[{task}] is still connecting {");

    assertThat(reason.message()).endsWith("t1: [{task}] is still connecting {");
    assertThat(reason.has(ReasonCode.NODE_CONNECTING)).isFalse();
  }

  @Test
  void causesAreSearchedAndRendered() {
    Reason connecting = ReasonCode.NODE_CONNECTING.of(1);
    Reason reason =
        ReasonCode.UPDATE_WAITING
            .of()
            .causedBy(
                ReasonCode.NO_SUITABLE_NODE
                    .of("3 nodes not available for new tasks", 3)
                    .causedBy(List.of(ReasonCode.NODE_DOWN.of(2), connecting)));

    assertThat(reason.is(ReasonCode.NODE_CONNECTING)).isFalse();
    assertThat(reason.find(ReasonCode.NODE_CONNECTING)).contains(connecting);
    assertThat(reason.message())
        .isEqualTo(
            "update: no suitable node (3 nodes not available for new tasks); 0/3 nodes are"
                + " available: 2 are down, 1 is still connecting");
  }

  @Test
  void remediesThatCanLoseDataComeLastAcrossCauses() {
    Reason unsuitable = ReasonCode.VOLUME_NODE_UNSUITABLE.of("logs", "node2", "node3", "");
    Reason both = ReasonCode.TASKS_WAITING.of(2).causedBy(List.of(NODE_DOWN, unsuitable));

    assertThat(both.remedies())
        .extracting(remedy -> remedy.command() + " " + remedy.losesData())
        .containsExactly("skep volume move logs node3 false", "skep volume release data true");
  }

  @Test
  void sizeIsBounded() {
    Reason failed = ReasonCode.TASK_FAILED.of("t1", "line\n\u001b[2J\ud800" + "x".repeat(5_000));
    Reason wide = ReasonCode.UPDATE_PAUSED.of().causedBy(Collections.nCopies(100, failed));

    assertThat(failed.argument("error"))
        .hasSize(Reason.MAX_ARGUMENT_LENGTH)
        .startsWith("line [2J\uFFFDx");
    assertThat(wide.causes()).hasSize(Reason.MAX_SIZE - 1);
    assertThat(ReasonCode.UPDATE_WAITING.of().causedBy(wide).causes()).isEmpty();
  }

  @Test
  void argumentsAreSortedAndEmptyOnesAreOmitted() {
    Reason reason = ReasonCode.VOLUME_AMBIGUOUS.of("data", "a, b", "");

    assertThat(reason.arguments().keySet()).containsExactly("nodes", "volume");
  }

  @Test
  void codeOfNewerReleaseIsShownWithItsArguments() {
    Reason reason = new Reason("DiskMelted", Map.of("node", "node1"), List.of(NODE_DOWN));

    assertThat(reason.message()).isEqualTo("DiskMelted {node=node1}: " + NODE_DOWN.message());
    assertThat(reason.remedies()).isEqualTo(NODE_DOWN.remedies());
  }

  @Test
  void wrongNumberOfValuesIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ReasonCode.VOLUME_NODE_DOWN.of("data"))
        .withMessage("reason VolumeNodeDown has the parameters [volume, node], but got 1 values");
  }

  @Test
  void clientReadsCodesArgumentsAndRemediesFromView() {
    Reason reason = ReasonCode.TASKS_WAITING.of(1).causedBy(NODE_DOWN);

    ReasonView view =
        RecordMapper.read(RecordMapper.write(ReasonView.of(reason)), ReasonView.class);

    assertThat(view.message()).isEqualTo(reason.message());
    assertThat(view.find(ReasonCode.VOLUME_NODE_DOWN).orElseThrow().argument("node"))
        .isEqualTo("node1");
    assertThat(view.remedies())
        .containsExactly(
            new ReasonView.Remedy(
                "skep volume release data", "continue without the volume's data", true));
  }
}
