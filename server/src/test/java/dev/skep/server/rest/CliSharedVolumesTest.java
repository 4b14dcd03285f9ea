package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which commands let replicas and stacks share a named volume. */
class CliSharedVolumesTest {
  private static final byte[] PHOTO = FakeVolumeStore.archive("photo", _ -> {});
  private static final String STACK =
      """
      services:
        web:
          image: "web:1"
          volumes: ["uploads:/uploads"]
          deploy: {replicas: %d, update_config: {monitor: 10ms}}
      volumes: {uploads: {name: uploads}}
      """;

  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner leader;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    leader = manager.run(manager.moves());
  }

  @AfterEach
  void stop() {
    leader.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private ServiceSpec spec() {
    return state().spec(state().serviceByName("blog_web").orElseThrow().id()).orElseThrow();
  }

  private String run(String command) {
    return cli.runOk(command.split(" "));
  }

  private String rejected(String command) {
    CliResult result = cli.skep(command.split(" "));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(1);
    return result.out() + result.err();
  }

  private void apply(String stack) throws IOException {
    cli.write("stack.yml", stack);
    run("apply -f stack.yml -s blog");
  }

  private List<Id> nodes() {
    return state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .map(Task::node)
        .map(Objects::requireNonNull)
        .toList();
  }

  private void awaitNodes(Id... expected) {
    Polling.until(() -> nodes().equals(List.of(expected)));
  }

  private void putVolumeOnOtherNode() {
    manager.volumes(OTHER).put("uploads", PHOTO);
    Polling.until(() -> state().node(OTHER).orElseThrow().description().hasLocalVolume("uploads"));
  }

  @Test
  void replicasRunWithTheirVolumeAndMoveTogether() throws IOException {
    putVolumeOnOtherNode();
    apply(STACK.formatted(2));
    awaitNodes(OTHER, OTHER);

    run("volume move uploads node-1");

    awaitNodes(SELF, SELF);
    assertThat(manager.volumes(SELF).get("uploads")).isEqualTo(PHOTO);
  }

  @Test
  void volumesOfTheSlotsMoveWithTheSharedOne() throws IOException {
    putVolumeOnOtherNode();
    manager.volumes(OTHER).put("cache-1", PHOTO);
    manager.volumes(OTHER).put("cache-2", PHOTO);
    Polling.until(() -> state().node(OTHER).orElseThrow().description().hasLocalVolume("cache-2"));
    apply(
        STACK
            .formatted(2)
            .replace("[\"uploads:", "[\"cache:/cache\", \"uploads:")
            .replace("{uploads:", "{cache: {name: \"cache-{{.Task.Slot}}\"}, uploads:"));
    awaitNodes(OTHER, OTHER);

    run("volume move uploads node-1");

    awaitNodes(SELF, SELF);
    assertThat(manager.volumes(SELF).get("cache-2")).isEqualTo(PHOTO);
  }

  @Test
  void fileAddsAReplicaWithoutForceOrARestart() throws IOException {
    putVolumeOnOtherNode();
    apply(STACK.formatted(1));
    awaitNodes(OTHER);
    Task first = state().tasks().findFirst().orElseThrow();
    assertThat(rejected("service scale -d blog_web=2")).contains("write to the same files");
    assertThat(rejected("service update -d --replicas 2 blog_web")).contains("the same files");

    apply(STACK.formatted(2));

    awaitNodes(OTHER, OTHER);
    assertThat(state().task(first.id()).orElseThrow().shouldRun()).isTrue();
    run("service scale -d blog_web=0");
    run("service scale -d blog_web=3");
    awaitNodes(OTHER, OTHER, OTHER);
  }

  @Test
  void serviceFromStackDeployKeepsItsCopiesUntilItIsScaledToOne() throws IOException {
    cli.write("stack.yml", STACK.formatted(2));
    run("stack deploy -c stack.yml blog");
    Polling.until(() -> nodes().containsAll(List.of(SELF, OTHER)));
    ServiceSpec deployed = spec();

    apply(STACK.formatted(2));
    assertThat(spec().hasSameTaskConfig(deployed)).isTrue();
    assertThat(spec().sharesVolumes()).isFalse();

    run("service scale -d blog_web=1");
    Polling.until(() -> state().volumeByName("uploads").map(Volume::node).isPresent());
    Id bound = Objects.requireNonNull(state().volumeByName("uploads").orElseThrow().node());
    apply(STACK.formatted(2));
    awaitNodes(bound, bound);
  }

  @Test
  void sharingReplicasCanHaveAStandbyACanaryAndAnAutoscaler() throws IOException {
    apply(
        """
        services:
          web:
            image: "web:1"
            volumes: ["uploads:/uploads"]
            x-skep:
              routes: ["blog.example.com:80"]
              standby: {every: 1h}
              backup: {stop: true}
              rollout: {canary: {traffic: 10%}}
              autoscale: {min: 2, max: 4, requests_per_second: 50}
        volumes: {uploads: {}}
        """);

    assertThat(spec().sharesVolumes()).isTrue();
  }

  @Test
  void secondStackMustDeclareTheVolumeAsExternal() throws IOException {
    putVolumeOnOtherNode();
    apply(STACK.formatted(1));

    assertThat(rejected("apply --force -f stack.yml -s staging")).contains("belongs to stack blog");
    assertThat(rejected("stack deploy -c stack.yml staging")).contains("belongs to stack blog");

    cli.write("stack.yml", STACK.formatted(1).replace("name: uploads", "external: true"));
    run("apply -f stack.yml -s staging");
    awaitNodes(OTHER, OTHER);
  }

  @Test
  void serviceCreateSharesAVolume() {
    run("service create -d --name web --replicas 2 --mount src=uploads,dst=/uploads web:1");

    Polling.until(() -> nodes().size() == 2);
    assertThat(nodes()).containsOnly(state().volumeByName("uploads").orElseThrow().node());
  }
}
