package dev.skep.api.validation.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class StandbyRulesTest {
  private static final StandbySpec DEFAULTS = StandbySpec.every(Duration.ofMinutes(1));
  private static final ServiceSpec WITHOUT_VOLUME = Samples.spec("db", 1).withStandby(DEFAULTS);
  private static final ServiceSpec VALID =
      SpecModifier.applyAll(WITHOUT_VOLUME, SpecModifier.volume("data"));

  static Stream<Arguments> invalidSpecs() {
    Mount nfs =
        Mount.of(Mount.Type.VOLUME, "data", "/data", false)
            .withVolumeOptions(Map.of("type", "nfs", "o", "addr=192.0.2.1", "device", ":/data"));
    Mount device =
        Mount.of(Mount.Type.VOLUME, "wal", "/wal", false)
            .withVolumeOptions(Map.of("type", "none", "o", "bind", "device", "/mnt/wal"));
    return Stream.of(
        Arguments.of(SpecModifier.applyAll(VALID, SpecModifier.mount(device)), "volume wal store"),
        Arguments.of(WITHOUT_VOLUME, "requires a pinned volume"),
        Arguments.of(
            SpecModifier.applyAll(WITHOUT_VOLUME, SpecModifier.mount(nfs)),
            "copies only local volumes"),
        Arguments.of(
            VALID.withMode(new ServiceSpec.Mode.Replicated(2)), "each node has its own copy"),
        Arguments.of(VALID.withMode(new ServiceSpec.Mode.Global()), "only to replicated services"),
        Arguments.of(
            VALID.withMode(new ServiceSpec.Mode.ReplicatedJob(1, 1)),
            "only to replicated services"),
        Arguments.of(
            VALID.withStandby(DEFAULTS.withFailover(StandbySpec.Failover.AUTOMATIC)),
            "requires 'singleton: true'"),
        Arguments.of(
            VALID.withStandby(DEFAULTS.withEvery(Duration.ofSeconds(4))), "'every' must be"),
        Arguments.of(VALID.withStandby(DEFAULTS.withEvery(Duration.ofDays(2))), "'every' must be"),
        Arguments.of(
            VALID.withStandby(DEFAULTS.withMaxPause(Duration.ZERO)), "'max_pause' must be"),
        Arguments.of(
            VALID
                .withTask(
                    VALID.task().withIsolation(new IsolationPolicy(null, Duration.ofMinutes(5))))
                .withStandby(DEFAULTS.withFailover(StandbySpec.Failover.AUTOMATIC)),
            "longer than 'every' plus the singleton's lease (360s)"),
        Arguments.of(
            VALID.withStandby(DEFAULTS.withMaxAge(Duration.ofSeconds(59))), "'max_age' must be"));
  }

  @ParameterizedTest
  @MethodSource("invalidSpecs")
  void invalidSpecHasOneViolation(ServiceSpec spec, String message) {
    assertThat(check(spec)).singleElement().asString().contains(message);
  }

  @Test
  void replicasWithTheirOwnVolumesAndStoppedServicesAreValid() {
    assertThat(check(VALID.withMode(new ServiceSpec.Mode.Replicated(0)))).isEmpty();
    assertThat(
            check(
                SpecModifier.applyAll(
                    WITHOUT_VOLUME,
                    SpecModifier.volume("data-{{.Task.Slot}}"),
                    SpecModifier.replicas(3))))
        .isEmpty();
  }

  private static List<String> check(ServiceSpec spec) {
    Violations violations = new Violations();
    StandbyRules.check(spec, violations);
    return violations.toList().stream().map(Violation::manifestMessage).toList();
  }
}
