package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.proxy.ProxyTasks;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the agent ends a task that does not respond. */
class HungTaskTest {
  private static final AssignedTask PROXY = task(1);

  private final SimulatedNode node = new SimulatedNode();
  private final ProxyTasks tasks = node.agent.reconcilers();

  @BeforeEach
  void start() {
    node.agent.assign(fullAssignment(PROXY));
    assertThat(node.state(PROXY)).isEqualTo("running");
    tasks.setUnresponsive(PROXY.id(), true);
  }

  @Test
  void taskIsKilledOnlyWhenTheManagersCanReplaceIt() {
    Reports reports = node.agent.outbox().poll().orElseThrow();
    assertThat(reports.tasks().getFirst().status().message()).isEqualTo("not responding");
    tasks.kill(PROXY.id(), "it hangs");
    assertThat(tasks.pid(PROXY.id())).isPresent();

    node.agent.outbox().acknowledge(reports.number());
    tasks.kill(PROXY.id(), "it hangs");
    tasks.setUnresponsive(PROXY.id(), false);

    assertThat(tasks.pid(PROXY.id())).isEmpty();
    assertThat(node.state(PROXY)).isEqualTo("failed: task: it hangs");
  }

  @Test
  void noteIsRemovedWhenTheTaskRespondsAgain() {
    tasks.setUnresponsive(PROXY.id(), false);

    assertThat(node.agent.outbox().poll().orElseThrow().tasks().getFirst().status().message())
        .isEqualTo("started");
  }
}
