package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the names of nodes whose hosts are renamed, and {@code skep node rename}. */
class CliNodeRenameTest {
  private final CliFixture cli;

  CliNodeRenameTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private String run(String line) {
    return cli.runOk(line.split(" ", -1));
  }

  private Node worker() {
    return cli.manager().store().state().node(InMemoryManager.OTHER).orElseThrow();
  }

  private String rejectedRename(String name) {
    String error = cli.skep("node", "rename", "node-2", name).err();
    assertThat(worker().meta().name()).isEqualTo("node-2");
    return error;
  }

  @Test
  void workerCannotTakeTheNameOfAnotherNode() {
    cli.manager()
        .changeSession(
            InMemoryManager.OTHER,
            it ->
                it.withDescription(
                    it.description().withHostname("node-1").withEngineVersion("29")));
    Polling.until(() -> worker().description().engineVersion().equals("29"));

    assertThat(worker().description().hostname()).isEqualTo("node-2");
    assertThat(rejectedRename("NODE-1")).contains("already refers to node");
    assertThat(rejectedRename(InMemoryManager.SELF.toString())).contains("already refers to node");
    assertThat(rejectedRename("a b")).contains("invalid node name");
  }

  @Test
  void renameKeepsTasksAndVolumes() {
    run("service create --name db --constraint node.role==worker --mount src=data,dst=/data db:1");
    String tasks = run("service ps -q db");

    run("node rename node-2 shop-7");

    run("service create --name web --constraint node.hostname==shop-7 web:1");
    assertThat(run("service ps -q db")).isEqualTo(tasks);
    assertThat(run("node inspect shop-7") + run("volume inspect data")).doesNotContain("node-2");
    assertThat(worker().description().hostname()).isEqualTo("shop-7");
  }

  @Test
  void servicesThatDependOnTheNameRequireForceEvenWithoutTasks() {
    run("service create --name a --replicas 0 --constraint node.hostname==node-2 a:1");
    run("service create --name b --replicas 0 --constraint node.hostname!=node-2 a:1");
    run("service create --name c --replicas 0 --constraint node.hostname==shop-7 a:1");
    run("service create --name d --mode global --mount src=data-{{.Node.Hostname}},dst=/data a:1");

    assertThat(rejectedRename("shop-7"))
        .contains("service a", "service b", "service c", "service d", "--force");
    cli.manager().reportVolumes(InMemoryManager.OTHER, List.of("data-node-2"));
    Polling.until(() -> worker().description().hasLocalVolume("data-node-2"));
    assertThat(rejectedRename("shop-7")).contains("use --force --abandon-volume data-node-2.");
    run("node rename --force --abandon-volume data-node-2 node-2 shop-7");
  }
}
