package dev.skep.manifests.composespec;

import static dev.skep.manifests.TestManifests.errors;
import static dev.skep.manifests.TestManifests.read;
import static dev.skep.manifests.TestManifests.stack;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.ImageUpdateSpec.Mode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the top-level {@code x-skep.depends_on}, and the keys that make a service follow its tag.
 */
class StackOrderAndTagsTest {
  private static Map<String, ServiceSpec> services(String text) {
    return stack(read(text)).services().stream()
        .collect(Collectors.toMap(ServiceSpec::name, it -> it));
  }

  @Test
  void dependenciesOfAllFilesApplyToEveryService() {
    List<Source> files =
        List.of(
            new Source(
                "a.yml",
                "x-skep: {depends_on: [data/db]}\nservices: {a: {image: a}, b: {image: b}}"),
            new Source("b.yml", "x-skep: {depends_on: [auth, data/db]}\nservices: {}"),
            new Source("c.yml", "x-skep: {relative_mounts: volume}\nservices: {}"));

    ReadResult result =
        ManifestReader.read(files, Inputs.none(), Inputs.none(), ReadOptions.of("s", "/w"));

    assertThat(stack(result).services())
        .hasSize(2)
        .allMatch(spec -> spec.stackDependencies().equals(List.of("auth", "data/db")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          data | must be a list
          {data: {}} | must be a list
          [data/] | STACK or STACK/SERVICE
          [a/b/c] | STACK or STACK/SERVICE
          [{a: b}] | STACK or STACK/SERVICE
          [s/web] | cannot depend on itself
          """)
  void invalidDependencyIsRejected(String value, String message) {
    assertThat(errors(read("x-skep: {depends_on: %s}\nservices: {a: {image: a}}".formatted(value))))
        .singleElement()
        .asString()
        .contains(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          daily | PT24H
          weekly | PT168H
          every_1d12h | PT36H
          every_60s | PT1M
          refresh, pull_refresh_after: 2w | PT336H
          """)
  void periodicPolicySetsTheIntervalAndRollsBack(String policy, Duration interval) {
    ServiceSpec spec =
        requireNonNull(
            services("services: {a: {image: a, pull_policy: %s}}".formatted(policy)).get("s_a"));

    assertThat(spec.imageUpdate()).isEqualTo(ImageUpdateSpec.every(interval));
    assertThat(spec.update().onFailure()).isEqualTo(FailureAction.ROLLBACK);
  }

  @Test
  void notifyModeKeepsTheDefaultFailureAction() {
    String file =
        "services: {a: {image: a, pull_policy: daily, x-skep: {image_update: {mode: notify}}}}";

    assertThat(services(file).values())
        .extracting(spec -> spec.update().onFailure())
        .containsExactly(FailureAction.PAUSE);
  }

  @Test
  void settingsApplyToTheServicesAndStepsThatShareTheImage() {
    Map<String, ServiceSpec> services =
        services(
            """
            services:
              web:
                image: app
                pull_policy: daily
                pre_start: [{command: migrate}, {command: wait, image: busybox}]
                x-skep: {image_update: {min_age: 2d, window: {cron: "0 2 * * *", duration: 3h}}}
              worker: {image: "app:latest", deploy: {update_config: {failure_action: pause}}}
              db: {image: db, pull_policy: weekly, volumes: ["data:/data"]}
            volumes: {data: {}}
            """);

    ImageUpdateSpec expected =
        new ImageUpdateSpec(
            Duration.ofDays(1),
            Mode.UPDATE,
            Duration.ofDays(2),
            new ImageUpdateSpec.Window("0 2 * * *", "UTC", Duration.ofHours(3)),
            false);
    assertThat(List.of("s_web", "s_worker", "s_web-pre-start-1"))
        .allMatch(name -> expected.equals(requireNonNull(services.get(name)).imageUpdate()));
    assertThat(requireNonNull(services.get("s_worker")).update().onFailure())
        .isEqualTo(FailureAction.PAUSE);
    assertThat(requireNonNull(services.get("s_web-pre-start-2")).imageUpdate()).isNull();
    assertThat(requireNonNull(services.get("s_db")).imageUpdate())
        .extracting(ImageUpdateSpec::mode)
        .isEqualTo(Mode.NOTIFY);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          image: a, pull_policy: every_59s | must be between 1m and 365d
          image: a, pull_policy: every_999999999w | must be between 1m and 365d
          image: a, pull_policy: every_1.5h | whole w, d, h, m or s
          image: a, pull_policy: refresh | requires 'pull_refresh_after'
          image: a, pull_policy: daily, pull_refresh_after: 1h | requires 'pull_policy: refresh'
          image: "a:1@sha256:HEX", pull_policy: daily | pinned by digest
          image: "skep.invalid/a:amd64-HEX", pull_policy: daily | pushed to the cluster
          image: a, x-skep: {image_update: {min_age: 1d}} | requires a periodic 'pull_policy'
          image: a, pull_policy: daily, x-skep: {image_update: {window: {cron: x, duration: 1h}}} | invalid schedule
          image: b, x-skep: {image_update: {min_age: 1d}} | both services change together
          """)
  void invalidPolicyIsRejected(String keys, String message) {
    String text =
        """
        services:
          a: {image: b, pull_policy: daily, x-skep: {image_update: {mode: notify}}}
          b: {%s}
        """
            .formatted(keys.replace("HEX", "a".repeat(64)));

    assertThat(errors(read(text))).singleElement().asString().startsWith("3:").contains(message);
  }
}
