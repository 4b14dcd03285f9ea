package dev.skep.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.TaskView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that tables match the layout of the Docker CLI character for character. */
class TablesTest {
  private static final Instant NOW = Instant.parse("2026-11-20T12:00:00Z");

  private static NodeView node(
      String id,
      String hostname,
      boolean self,
      String state,
      NodeView.@Nullable ManagerStatus manager,
      String runtime) {
    HostView host =
        new HostView(
            hostname,
            "linux",
            "x86_64",
            2_000_000_000L,
            0,
            Map.of(),
            "20.10.24",
            Map.of(),
            List.of(),
            runtime,
            "0.1.0",
            Map.of());
    return new NodeView(
        id,
        hostname,
        self,
        manager == null ? "worker" : "manager",
        "active",
        state,
        state.equals("disconnected") ? "engine unavailable" : "",
        List.of(),
        state.equals("down")
            ? HealthView.degraded(HealthReason.DOWN, "", NOW)
            : HealthView.healthy(HealthReason.READY, "", NOW),
        "10.0.0.1",
        manager,
        Map.of("disk", "ssd"),
        Tree.of(Map.of()),
        host,
        3,
        1,
        NOW,
        NOW);
  }

  static ServiceView service(
      String id, String name, String mode, long running, long desired, long completed) {
    return new ServiceView(
        id,
        name,
        "",
        mode,
        running,
        desired,
        completed,
        4,
        0,
        0,
        0,
        "busybox:latest@sha256:abc",
        List.of(),
        Map.of(),
        1,
        5_000,
        "",
        null,
        null,
        null,
        HealthView.healthy(HealthReason.RUNNING, "", NOW),
        null,
        false,
        1,
        NOW,
        NOW);
  }

  static TaskView task(
      String id, String name, String desired, String state, int secondsAgo, String error) {
    return new TaskView(
        id,
        name,
        "s1",
        "exit3",
        "",
        1,
        "n2",
        "node-002",
        "busybox:latest",
        desired,
        state,
        NOW.minusSeconds(secondsAgo),
        "",
        error,
        "",
        null,
        List.of(),
        "",
        0,
        true,
        NOW.minusSeconds(secondsAgo + 1),
        false,
        false);
  }

  @Test
  void sortsNodesByHostnameAndMarksCurrentNode() {
    NodeView.ManagerStatus leader = new NodeView.ManagerStatus(true, "reachable", "", "", "");
    NodeView.ManagerStatus lost = new NodeView.ManagerStatus(false, "unreachable", "", "", "");
    TextTable table =
        NodeTable.of(
            List.of(
                node("iyx6ltb7er731t6tykhu5lndw", "node-010", false, "down", lost, "docker"),
                node("9k73v1zdza1m2kk68sxdfdv1x", "node-2", false, "unknown", null, "simulated"),
                node("frgnbfjsv0bl996k7etnusp12", "node-001", true, "ready", leader, "docker")),
            false);
    assertThat(table)
        .hasToString(
            """
            ID                            HOSTNAME   STATUS    AVAILABILITY   MANAGER STATUS   ENGINE VERSION   SKEP VERSION   HEALTH
            frgnbfjsv0bl996k7etnusp12 *   node-001   Ready     Active         Leader           20.10.24         0.1.0          Healthy
            9k73v1zdza1m2kk68sxdfdv1x     node-2     Unknown   Active                          simulated        0.1.0          Healthy
            iyx6ltb7er731t6tykhu5lndw     node-010   Down      Active         Unreachable      20.10.24         0.1.0          Degraded (Down)
            """);
  }

  @Test
  void showsWhyNodeIsNotReady() {
    NodeView node =
        node("frgnbfjsv0bl996k7etnusp12", "node-2", false, "disconnected", null, "docker");
    assertThat(NodeTable.of(List.of(node), false).toString())
        .contains("MESSAGE", "engine unavailable");
  }

  @Test
  void showsManagerAlarmInNodeRow() {
    NodeView.ManagerStatus leader = new NodeView.ManagerStatus(true, "reachable", "", "", "");
    NodeView.ManagerStatus full =
        new NodeView.ManagerStatus(false, "unreachable", "", "", "the disk is full");
    TextTable table =
        NodeTable.of(
            List.of(
                node("iyx6ltb7er731t6tykhu5lndw", "node-1", true, "ready", leader, "docker"),
                node("frgnbfjsv0bl996k7etnusp12", "node-2", false, "ready", full, "docker")),
            false);
    assertThat(table)
        .hasToString(
            """
            ID                            HOSTNAME   STATUS    AVAILABILITY   MANAGER STATUS   ENGINE VERSION   SKEP VERSION   HEALTH    ALARM
            iyx6ltb7er731t6tykhu5lndw *   node-1     Ready     Active         Leader           20.10.24         0.1.0          Healthy\s\s\s
            frgnbfjsv0bl996k7etnusp12     node-2     Ready     Active         Unreachable      20.10.24         0.1.0          Healthy   the disk is full
            """);
  }

  @Test
  void listsServicesWithReplicasAndPorts() {
    ServiceView web = service("nl16k0fb4o97gbg51vrdkesyb", "web", "replicated", 2, 2, 0);
    ServiceView ports =
        new ServiceView(
            "iabpf4oy897a5chefhyhvu9gt",
            "dyn",
            "",
            "replicated",
            0,
            3,
            0,
            0,
            2,
            0,
            0,
            "busybox:latest",
            List.of(
                new PortView("udp", 81, 30_000, "ingress"),
                new PortView("tcp", 80, 30_000, "ingress"),
                new PortView("tcp", 9, 9, "host")),
            Map.of(),
            1,
            5_000,
            "",
            null,
            null,
            null,
            HealthView.healthy(HealthReason.RUNNING, "", NOW),
            null,
            false,
            1,
            NOW,
            NOW);
    TextTable table =
        ServiceTable.of(
            List.of(
                web,
                service("maoppi0lxvhtcipc2b8hhayaq", "rjob", "replicated-job", 0, 2, 0),
                ports,
                service("wj7nm4nq2rs5i1kn6n9h1wqar", "gjob", "global-job", 0, 0, 3)),
            false);
    assertThat(table)
        .hasToString(
            """
            ID             NAME      MODE             REPLICAS               IMAGE            PORTS                              HEALTH
            iabpf4oy897a   dyn       replicated       0/3 (max 2 per node)   busybox:latest   *:30000->80/tcp, *:30000->81/udp   Healthy
            wj7nm4nq2rs5   gjob      global job       0/0 (3/3 completed)    busybox:latest                                      Healthy
            maoppi0lxvht   rjob      replicated job   0/2 (0/4 completed)    busybox:latest                                      Healthy
            nl16k0fb4o97   web       replicated       2/2                    busybox:latest                                      Healthy
            """);
  }

  @Test
  void listsNewestTaskOfSlotFirstAndIndentsOlderOnes() {
    TextTable table =
        TaskTable.of(
            List.of(
                task(
                    "ya43ddnnlh98aaa",
                    "exit3.1",
                    "shutdown",
                    "failed",
                    3,
                    "task: non-zero exit (3)"),
                task("az55qvavo8rkaaa", "exit3.1", "running", "starting", 0, ""),
                task("b7fkrmlcl6csaaa", "exit3.10", "running", "running", 8, ""),
                task(
                    "c7fkrmlcl6csaaa",
                    "exit3.2",
                    "running",
                    "pending",
                    70,
                    "no suitable node (insufficient resources on 3 nodes)")),
            NOW,
            false);
    assertThat(table.toString().replaceAll("(?m) +$", ""))
        .isEqualTo(
            """
            ID             NAME          IMAGE            NODE       DESIRED STATE   CURRENT STATE                     ERROR                              PORTS
            az55qvavo8rk   exit3.1       busybox:latest   node-002   Running         Starting less than a second ago
            ya43ddnnlh98    \\_ exit3.1   busybox:latest   node-002   Shutdown        Failed 3 seconds ago              "task: non-zero exit (3)"
            c7fkrmlcl6cs   exit3.2       busybox:latest   node-002   Running         Pending about a minute ago        "no suitable node (insufficien…"
            b7fkrmlcl6cs   exit3.10      busybox:latest   node-002   Running         Running 8 seconds ago
            """);
  }

  @Test
  void stripsControlCharactersFromTaskErrors() {
    String error = "no such\nimage\u001b[2J\u009b2J";
    TaskView task = task("ya43ddnnlh98aaa", "web.1", "running", "rejected", 3, error);
    assertThat(TaskTable.reason(task, NOW, true)).isEqualTo("\"no such image [2J 2J\"");
  }

  @Test
  void showsShutdownTaskWithErrorAsFailed() {
    String error = "task: non-zero exit (255)";
    TaskView lost = task("ya43ddnnlh98aaa", "web.1", "shutdown", "shutdown", 3, error);

    assertThat(TaskTable.of(List.of(lost), NOW, false).toString())
        .contains("Shutdown        Failed 3 seconds ago   \"" + error + "\"");
  }

  @Test
  void showsFullIdsAndErrorsWhenNotTruncating() {
    String table =
        TaskTable.of(
                List.of(
                    task(
                        "c7fkrmlcl6cs00000000000aa",
                        "exit3.2",
                        "running",
                        "pending",
                        70,
                        "no suitable node (insufficient resources on 3 nodes)")),
                NOW,
                true)
            .toString();
    assertThat(table)
        .contains("c7fkrmlcl6cs00000000000aa")
        .contains("\"no suitable node (insufficient resources on 3 nodes)\"");
  }

  @Test
  void showsWaitReasonOfPendingTask() {
    TaskView waiting = waitingTask(ReasonView.of(ReasonCode.NO_SUITABLE_NODE.of("", "")));
    assertThat(TaskTable.of(List.of(waiting), NOW, true).toString())
        .contains("\"no suitable node\"   *:8123->80/tcp");
  }

  private static TaskView waitingTask(ReasonView reason) {
    return new TaskView(
        "c7fkrmlcl6cs",
        "web.2",
        "s1",
        "web",
        "",
        2,
        "",
        "",
        "web:1",
        "running",
        "pending",
        NOW,
        "",
        "",
        reason.message(),
        reason,
        List.of(new PortView("tcp", 80, 8123, "host")),
        "",
        0,
        true,
        NOW,
        false,
        false);
  }

  @Test
  void listsStacksWithServiceCount() {
    HealthView health = HealthView.degraded(HealthReason.CRASH_LOOP, "web: exit\n1", NOW);
    assertThat(
            StackTable.of(
                List.of(new StackView("i", "wstack", 2, health, 1, NOW, NOW, null)), false, NOW))
        .hasToString(
            """
            NAME      SERVICES   HEALTH                 MESSAGE
            wstack    2          Degraded (CrashLoop)   web: exit 1
            """);
    assertThat(StackTable.of(List.of(), false, NOW)).hasToString("NAME      SERVICES   HEALTH\n");
  }

  @Test
  void shortensBackOffToTheRemainingTime() {
    ReasonView wait = ReasonView.of(ReasonCode.RESTART_BACKOFF.of(NOW.plusSeconds(25), 3, ""));
    String reason = "back-off until " + NOW.plusSeconds(25) + " after 3 consecutive failures";
    List<TaskView> tasks = List.of(waitingTask(wait));
    assertThat(TaskTable.of(tasks, NOW, false).toString())
        .contains("\"back-off: next try in 25s\"");
    assertThat(TaskTable.of(tasks, NOW, true).toString()).contains(reason);
  }
}
