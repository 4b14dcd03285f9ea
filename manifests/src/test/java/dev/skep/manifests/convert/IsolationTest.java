package dev.skep.manifests.convert;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.manifests.TestManifests;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IsolationTest {
  private static String file(String extension, String extraLines) {
    return "services:\n  a:\n    image: nginx\n    x-skep: " + extension + "\n" + extraLines;
  }

  private static IsolationPolicy isolation(String extension) {
    return TestManifests.stack(TestManifests.read(file(extension, "")))
        .services()
        .getFirst()
        .task()
        .isolation();
  }

  private static Duration seconds(long count) {
    return Duration.ofSeconds(count);
  }

  @Test
  void keepsTasksRunningByDefault() {
    assertThat(isolation("{}")).isEqualTo(IsolationPolicy.keep());
    assertThat(isolation("{disconnect: keep}")).isEqualTo(IsolationPolicy.keep());
    assertThat(isolation("{singleton: false}")).isEqualTo(IsolationPolicy.keep());
  }

  @Test
  void stopPolicyUsesDefaultOrConfiguredDisconnectTimeout() {
    assertThat(isolation("{disconnect: stop}")).isEqualTo(new IsolationPolicy(seconds(30), null));
    assertThat(isolation("{disconnect: stop, disconnect_after: 1m}"))
        .isEqualTo(new IsolationPolicy(seconds(60), null));
  }

  @Test
  void usesDefaultOrConfiguredSingletonLease() {
    assertThat(isolation("{singleton: true}")).isEqualTo(new IsolationPolicy(null, seconds(15)));
    assertThat(isolation("{singleton: true, singleton_lease: 20s}"))
        .isEqualTo(new IsolationPolicy(null, seconds(20)));
    assertThat(isolation("{singleton: true, disconnect: stop, disconnect_after: 8s}"))
        .isEqualTo(new IsolationPolicy(seconds(8), seconds(15)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{singelton: true}|4:14 unknown key 'singelton'",
        "{singleton: perhaps}|4:25 'singleton' must be",
        "{disconnect: drop}|4:26 'disconnect' must be one of keep, stop, not 'drop'",
        "{disconnect_after: 30s}|4:32 'disconnect_after' requires 'disconnect: stop'",
        "{disconnect: stop, disconnect_after: 1s}|4:50 'disconnect_after' must be between 3s and"
            + " 86400s",
        "{singleton_lease: 15s}|4:31 'singleton_lease' requires 'singleton: true'",
        "{singleton: true, singleton_lease: 1h}|4:48 'singleton_lease' must be between 3s and 600s",
        "{singleton: true, singleton_lease: 10s}|4:48 'singleton_lease' (10s) must be longer than"
            + " 'stop_grace_period'",
        "{singleton: true, disconnect: stop}|4:43 'disconnect_after' (30s) must be shorter",
      })
  void rejectsInvalidSettingWithPosition(String extension, String problem) {
    assertThat(TestManifests.errors(TestManifests.read(file(extension, ""))))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{replicas: 2}|4:25 a singleton can have at most one replica",
        "{mode: global}|4:25 a singleton can have at most one replica",
        "{update_config: {order: start-first}}|5:37 a singleton cannot use start-first",
        "{rollback_config: {order: start-first}}|5:39 a singleton cannot use start-first",
      })
  void rejectsSingletonThatCouldRunTwoTasks(String deploy, String problem) {
    String text = file("{singleton: true}", "    deploy: " + deploy + "\n");
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @Test
  void rejectsDisconnectPolicyOnJob() {
    String text = file("{disconnect: stop}", "    deploy: {mode: global-job}\n");
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .startsWith("4:26 'disconnect' and 'singleton' apply only to long-running services");
  }

  @Test
  void acceptsSingletonWithZeroReplicas() {
    String text = file("{singleton: true}", "    deploy: {replicas: 0}\n");
    assertThat(TestManifests.errors(TestManifests.read(text))).isEmpty();
  }
}
