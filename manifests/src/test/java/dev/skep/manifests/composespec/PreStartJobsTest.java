package dev.skep.manifests.composespec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.TaskSpec;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PreStartJobsTest {
  private static final String SHOP =
      """
      services:
        db: {image: db}
        web:
          image: web:1
          entrypoint: [serve]
          user: app
          working_dir: /app
          attach: false
          environment: {A: service, B: service}
          labels: {route: web}
          ports: ["80:80"]
          healthcheck: {test: [CMD, check]}
          volumes: ["data:/data"]
          secrets: [key]
          networks: {default: {aliases: [www]}}
          depends_on: {db: {condition: service_healthy, restart: true}}
          deploy:
            labels: {route: web}
            placement: {constraints: [node.role == worker]}
            resources: {limits: {memory: 1g}, reservations: {memory: 1g}}
          pre_start:
            - command: migrate --to "the latest"
              environment: [B=step]
              per_replica: false
            - {image: tools, privileged: true, working_dir: /data}
      volumes: {data: {}}
      secrets: {key: {external: true}}
      """;

  private static ServiceSpec service(String file, String name) {
    return TestManifests.stack(TestManifests.read(file)).services().stream()
        .filter(spec -> spec.name().equals("s_" + name))
        .findFirst()
        .orElseThrow();
  }

  private static Dependency completed(int step) {
    return new Dependency(
        "s_web-pre-start-" + step, Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);
  }

  @Test
  void stepsRunInOrderAfterDependenciesAndBeforeService() {
    Dependency db = new Dependency("s_db", Condition.SERVICE_HEALTHY, true, false);
    assertThat(service(SHOP, "web-pre-start-1").dependencies()).containsExactly(db);
    assertThat(service(SHOP, "web-pre-start-2").dependencies()).containsExactly(db, completed(1));
    assertThat(service(SHOP, "web").dependencies())
        .containsExactly(
            new Dependency("s_db", Condition.SERVICE_HEALTHY, true, true),
            completed(1),
            completed(2));
  }

  @Test
  void jobInheritsSettingsButNotIdentityOfService() {
    ServiceSpec web = service(SHOP, "web");
    ServiceSpec job = service(SHOP, "web-pre-start-1");
    ContainerSpec container = job.task().container();

    assertThat(job.mode()).isEqualTo(new ServiceSpec.Mode.ReplicatedJob(1, 1));
    assertThat(container)
        .isEqualTo(
            web.task().container().toBuilder()
                .command(List.of())
                .args(List.of("migrate", "--to", "the latest"))
                .env(List.of("A=service", "B=step"))
                .labels(container.labels())
                .healthCheck(null)
                .build());
    assertThat(container.labels()).doesNotContainKey("route");
    assertThat(job.labels()).doesNotContainKey("route");
    assertThat(job.endpoint().ports()).isEmpty();
    assertThat(job.task().networks())
        .containsExactly(new TaskSpec.NetworkAttachment("s_default", List.of("web-pre-start-1")));
    assertThat(job.task().placement()).isEqualTo(web.task().placement());
    assertThat(job.task().resources())
        .isEqualTo(new TaskSpec.Resources(web.task().resources().limits(), TaskSpec.Amount.zero()));
    assertThat(TestManifests.warnings(TestManifests.read(SHOP)))
        .singleElement()
        .asString()
        .contains("'attach' of 'web'");
  }

  @Test
  void stepWithOwnImageUsesThatImagesUser() {
    ContainerSpec container = service(SHOP, "web-pre-start-2").task().container();
    assertThat(container.image()).isEqualTo("tools:latest");
    assertThat(container.user()).isEmpty();
    assertThat(container.workingDir()).isEqualTo("/data");
    assertThat(container.engine().privileged()).isTrue();
  }

  @Test
  void stepRunsAgainForNewImageButNotForScaling() {
    ServiceSpec job = service(SHOP, "web-pre-start-1");
    assertThat(service(SHOP.replace("deploy:", "scale: 3\n    deploy:"), "web-pre-start-1"))
        .isEqualTo(job);
    assertThat(service(SHOP.replace("web:1", "web:2"), "web-pre-start-1").hasSameTaskConfig(job))
        .isFalse();
  }

  @Test
  void storedManifestKeepsStepsAndProducesSameStack() {
    DesiredStack stack = TestManifests.stack(TestManifests.read(SHOP));
    assertThat(stack.manifest()).contains("pre_start").doesNotContain("pre-start-1");
    assertThat(TestManifests.stack(TestManifests.read(stack.manifest()))).isEqualTo(stack);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "per_replica: false | per_replica: true | 'per_replica' of 'web' is not supported",
        "db: {image: db} | web-pre-start-2: {image: db} | runs as a job named 'web-pre-start-2'",
        "working_dir: /data | working_dir: data | 25:55 the working directory 'data' must start",
        "image: tools | image: TOOLS | 25:17 ",
        "{data: {}} | {data: {name: 'data-{{.Task.Slot}}'}} | 13:15 'pre_start' steps cannot share",
      })
  void rejectsInvalidStep(String original, String replacement, String error) {
    assertThat(TestManifests.errors(TestManifests.read(SHOP.replace(original, replacement))))
        .singleElement()
        .asString()
        .contains(error);
  }

  @Test
  void limitsNumberOfSteps() {
    String steps = "{command: a},".repeat(PreStartJobs.MAX_STEPS + 1);
    assertThat(
            TestManifests.errors(
                TestManifests.read("services: {a: {image: x, pre_start: [" + steps + "]}}")))
        .singleElement()
        .asString()
        .contains("at most 16 'pre_start' steps");
  }

  @ParameterizedTest
  @CsvSource({
    "1, data:/d, false",
    "2, data:/d, false",
    "2, data:/d:ro, false",
    "2, nfs:/d, false",
    "1, /srv:/d, true",
    "1, /d, true"
  })
  void warnsIfTasksMightNotSeeFilesOfStep(int replicas, String mount, boolean warns) {
    ReadResult result =
        TestManifests.read(
            """
            services:
              a: {image: x, scale: %d, volumes: ["%s"], pre_start: [{command: prepare}]}
            volumes: {data: {}, nfs: {driver_opts: {type: nfs, device: ":/d"}}}
            """
                .formatted(replicas, mount));
    assertThat(TestManifests.errors(result)).isEmpty();
    assertThat(TestManifests.warnings(result))
        .filteredOn(warning -> warning.contains("'pre_start' steps run once"))
        .hasSize(warns ? 1 : 0);
  }
}
