package dev.skep.cli.command.install;

import static dev.skep.cli.command.install.InstallFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.NodeView;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpgradeRulesTest {
  private static final NodeView WORKER = node("a", "worker", "0.2.0");
  private static final NodeView LEADER = node("b", "leader", "0.2.0");
  private static final NodeView FOLLOWER = node("c", "reachable", "0.2.0");
  private static final NodeView FAILED = node("d", "unreachable", "0.2.0");
  private static final List<NodeView> ALL = List.of(WORKER, LEADER, FOLLOWER, FAILED);

  @Test
  void upgradesManagersFirstAndDowngradesThemLast() {
    assertThat(UpgradeRules.order(ALL, "0.3.0")).containsExactly(FAILED, FOLLOWER, LEADER, WORKER);
    assertThat(UpgradeRules.order(ALL, "0.1.0")).containsExactly(FAILED, WORKER, FOLLOWER, LEADER);
  }

  @ParameterizedTest
  @CsvSource({
    "0.9.0, 0.10.0, false",
    "0.1.0, 0.1.0-rc.1, true",
    "0.1.0-SNAPSHOT, 0.1.0, false",
    "'', 0.1.0, false"
  })
  void comparesVersions(String installed, String target, boolean downgrade) {
    assertThat(UpgradeRules.isDowngrade(node("a", "worker", installed), target))
        .isEqualTo(downgrade);
  }

  @Test
  void keepsQuorumWhileManagerIsUnreachable() {
    assertThat(UpgradeRules.quorumProblem(FOLLOWER.id(), ALL)).isPresent();
    assertThat(UpgradeRules.quorumProblem(FAILED.id(), ALL)).isEmpty();
    assertThat(UpgradeRules.quorumProblem(WORKER.id(), ALL)).isEmpty();
    assertThat(UpgradeRules.quorumProblem(LEADER.id(), List.of(LEADER))).isEmpty();
  }
}
