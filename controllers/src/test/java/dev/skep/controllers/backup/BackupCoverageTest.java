package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.BackupCoverage;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BackupCoverageTest {
  private final BackupFixture backups = BackupFixture.create();
  private final ClusterFixture fixture = backups.fixture();

  private List<String> warnings() {
    return BackupCoverage.warnings(fixture.state(), backups.backup());
  }

  @Test
  void savedVolumeHasNoWarning() {
    backups.deploy();
    assertThat(warnings()).isEmpty();
  }

  @Test
  void namesAnUnboundVolumeUnlessAnotherBackupSavesIt() {
    String diverged = DivergedCopy.nameAt("data", fixture.now());
    backups.cluster().hasVolumes("a", "data", "data-old", "data-pre-restore-0a1b2c3d", diverged);
    backups.deploy();
    backups.configure(spec -> spec.withVolumes(List.of("data*")));
    assertThat(warnings())
        .singleElement()
        .asString()
        .startsWith("volume data-old is not saved: no service has bound it");
    fixture.put(Samples.backup("other", "data-old"));
    assertThat(warnings()).isEmpty();
  }

  @Test
  void namesTheDivergedCopyThatAServiceHasGoneBackTo() {
    String copy = DivergedCopy.nameAt("data", fixture.now());
    fixture.service("db", 1, SpecModifier.volume(copy));

    assertThat(warnings())
        .singleElement()
        .asString()
        .startsWith("volume " + copy + " is not saved: no backup lists it");
  }

  @Test
  void offersToDeclareUnsavedDataDisposableAndAcceptsTheDeclaration() {
    List<Mount> mounts =
        List.of(
            Mount.of(Mount.Type.VOLUME, "data", "/data", false),
            Mount.of(Mount.Type.VOLUME, "", "/cache", false),
            Mount.of(Mount.Type.VOLUME, "index", "/index", false),
            Mount.of(Mount.Type.BIND, "/srv/logs", "/logs", false));
    ServiceSpec base = Samples.spec("db", 1);
    ContainerSpec container = base.task().container().withMounts(mounts);
    Map<String, Durability> declarations =
        Map.of(
            "/cache",
            Durability.DISPOSABLE,
            "/index",
            Durability.DISPOSABLE,
            "/logs",
            Durability.SHARED);

    assertThat(omissions(base, container))
        .hasSize(3)
        .allMatch(warning -> warning.contains(": disposable}"));
    assertThat(omissions(base, container.withData(declarations))).isEmpty();
  }

  private List<String> omissions(ServiceSpec base, ContainerSpec container) {
    BackupSpec spec = backups.backup().spec();
    return BackupCoverage.omissions(
        fixture.state(),
        spec,
        List.of(spec),
        Map.of(Samples.id("db"), base.withTask(base.task().withContainer(container))));
  }

  @Test
  void reportsAVolumeOfTheImageThatTheServiceDoesNotMount() {
    fixture.service("db", 1, SpecModifier.volume("data"));
    backups.cluster().runControllers();
    Task task = fixture.newestTask("db", 1);
    String mounted =
        fixture
            .state()
            .spec(task.service())
            .orElseThrow()
            .task()
            .container()
            .mounts()
            .getFirst()
            .target();
    Task.ContainerStatus container =
        new Task.ContainerStatus(
            ContainerId.of("c"), 1, 0, null, List.of(mounted + "/", mounted + "/db"));
    fixture.apply(
        new Mutation.ReportTask(
            task.id(),
            Samples.id("a"),
            Task.Status.of(TaskState.RUNNING, "started").withContainer(container)));

    assertThat(warnings())
        .singleElement()
        .asString()
        .startsWith(mounted + "/db of service db is not saved");
    assertThat(fixture.state().events().filter(event -> event.reason().equals("UnmountedVolume")))
        .singleElement()
        .satisfies(event -> assertThat(event.message()).contains("VOLUME " + mounted + "/db,"));
  }
}
