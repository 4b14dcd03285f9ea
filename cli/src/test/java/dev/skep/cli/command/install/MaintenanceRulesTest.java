package dev.skep.cli.command.install;

import static dev.skep.cli.command.install.InstallFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.VolumeView;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MaintenanceRulesTest {
  private static final MaintenanceRules STRICT = new MaintenanceRules(false, false, Set.of());
  private static final MaintenanceRules LENIENT = new MaintenanceRules(true, true, Set.of("x"));

  private static final NodeView LEADER = node("a", "leader", "0.1.0");
  private static final NodeView FOLLOWER = node("b", "reachable", "0.1.0");
  private static final NodeView WORKER = node("c", "worker", "0.1.0");
  private static final NodeView FAILED = node("d", "unreachable", "0.1.0");

  /** Returns a list with an object named x, or no object if the fields are empty. */
  private static <T extends Record> List<T> objects(Class<T> type, String fields) {
    String json = "{'id':'x','name':'x'," + fields + "}";
    return fields.isEmpty()
        ? List.of()
        : List.of(RecordMapper.read(JsonReader.read(json.replace('\'', '"')), type));
  }

  @Test
  void startsWithFailedNodesAndEndsWithTheLeader() {
    assertThat(MaintenanceRules.order(List.of(LEADER, FOLLOWER, WORKER, FAILED)))
        .containsExactly(FAILED, WORKER, FOLLOWER, LEADER);
  }

  @Test
  void smallClusterLosesItsQuorumOnlyWithConsent() {
    List<NodeView> nodes = List.of(LEADER, FOLLOWER, WORKER);

    assertThat(STRICT.redundancyProblem(FOLLOWER, nodes)).isPresent();
    assertThat(STRICT.redundancyProblem(WORKER, nodes)).isEmpty();
    assertThat(LENIENT.redundancyProblem(FOLLOWER, nodes)).isEmpty();
  }

  @Test
  void noOptionRestartsASecondOfThreeManagers() {
    assertThat(LENIENT.restartBlocker(FOLLOWER, List.of(LEADER, FOLLOWER, FAILED)).orElseThrow())
        .contains("break the quorum");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          service | 'mode':'replicated','health':{'state':'Progressing','reason':'Canary'}     | true
          service | 'mode':'global','health':{'state':'Degraded','reason':'CrashLoop'}         | true
          service | 'mode':'replicated','health':{'state':'Degraded','reason':'RolledBack'}    | false
          service | 'mode':'triggered-job','health':{'state':'Degraded','reason':'JobRunFailed'} | false
          volume  | 'move':{'node':'b'}                                                        | true
          volume  | 'hold':'being restored'                                                    | true
          volume  | 'standby':{'node':'b','target':'b','health':{'state':'Progressing'}}       | true
          volume  | 'standby':{'node':'b','target':'c','health':{'state':'Healthy'}}           | true
          volume  | 'standby':{'node':'b','target':'b','health':{'state':'Healthy'}}           | false
          backup  | 'verification':{},'runs':[{'state':'running'}]                             | true
          backup  | 'verification':{},'restores':[{'phase':'downloading'}]                     | true
          backup  | 'verification':{},'runs':[{'state':'failed'}]                              | false
          """)
  void waitsForWorkloadsUnlessTheyAreIgnored(String kind, String fields, boolean blocks) {
    List<ServiceView> services = objects(ServiceView.class, kind.equals("service") ? fields : "");
    List<VolumeView> volumes = objects(VolumeView.class, kind.equals("volume") ? fields : "");
    List<BackupView> backups = objects(BackupView.class, kind.equals("backup") ? fields : "");

    Optional<String> blocker = STRICT.workloadBlocker(services, volumes, backups);

    assertThat(blocker.filter(it -> it.contains("--ignore x")).isPresent()).isEqualTo(blocks);
    assertThat(LENIENT.workloadBlocker(services, volumes, backups)).isEmpty();
  }

  @Test
  void detectsServiceThatDoesNotRunAfterADrain() {
    String service = "'mode':'replicated','desired':2,'health':{'message':'no image'},'running':";
    List<ServiceView> before = objects(ServiceView.class, service + 2);

    assertThat(STRICT.stoppedService(before, objects(ServiceView.class, service + 1))).isEmpty();
    assertThat(STRICT.stoppedService(before, objects(ServiceView.class, service + 0))).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"EngineSetting, false", "NetworkProblem, true"})
  void waitsForADegradedNodeUnlessTheCauseIsAnEngineSetting(String reason, boolean blocks) {
    String fields =
        "'state':'ready','role':'worker','health':{'state':'Degraded','reason':'%s'}"
            .formatted(reason);

    assertThat(STRICT.nodeProblem(objects(NodeView.class, fields).getFirst()).isPresent())
        .isEqualTo(blocks);
  }
}
