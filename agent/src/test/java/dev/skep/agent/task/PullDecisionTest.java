package dev.skep.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.LocalBuild;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PullDecisionTest {
  @ParameterizedTest(name = "{0} with {1}, local build {2}: {3}")
  @CsvSource({
    "app:1,          DEFAULT, none,      BEFORE_CREATE",
    "app,            DEFAULT, none,      BEFORE_CREATE",
    "app:1@sha256:1, DEFAULT, none,      IF_MISSING",
    "app:1,          DEFAULT, possible,  IF_MISSING",
    "app:1,          DEFAULT, exclusive, NEVER",
    "app:1,          MISSING, none,      IF_MISSING",
    "app:1,          MISSING, exclusive, NEVER",
    "app:1@sha256:1, ALWAYS,  none,      BEFORE_CREATE",
    "app:1,          NEVER,   none,      NEVER",
  })
  void pullsTagsThatCanMove(String image, PullPolicy policy, String build, PullDecision expected) {
    ContainerSpec container =
        ContainerSpec.of(image)
            .localBuild(
                build.equals("none") ? null : new LocalBuild(image, "1", build.equals("exclusive")))
            .engine(EngineOptions.none().withPull(policy))
            .build();

    assertThat(PullDecision.of(container)).isEqualTo(expected);
  }
}
