package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExistingVolumeTest {
  private static final Map<String, String> NFS =
      Map.of("type", "nfs", "device", ":/data", "o", "addr=10.0.0.1,rw");
  private static final Map<String, String> STACK = Map.of("com.docker.stack.namespace", "s");

  private static Mount mount(
      Map<String, String> labels, String driver, Map<String, String> options) {
    return Mount.of(Mount.Type.VOLUME, "v", "/v", false)
        .withVolumeLabels(labels)
        .withVolumeDriver(driver)
        .withVolumeOptions(options);
  }

  private static ExistingVolume existing(String driver, Map<String, String> options) {
    return new ExistingVolume("v", driver, options, "");
  }

  @ParameterizedTest
  @CsvSource({
    "a_b_data, a_b, a, true",
    "a_b_data, a, a_b, true",
    "a_b_data, a_b, a_b, false",
    "a_b_data, '', a, false",
    "a_b_data, a_b, '', false",
    "a_data, a, backup, false",
    "shared, a, b, false"
  })
  void rejectsVolumeOfAnotherStackThatDerivesTheSameName(
      String name, String owner, String stack, boolean rejected) {
    Mount mount = mount(Map.of("com.docker.stack.namespace", stack), "", Map.of());

    assertThat(new ExistingVolume(name, "local", Map.of(), owner).findMismatch(mount, "n"))
        .matches(problem -> problem.isPresent() == rejected)
        .matches(problem -> problem.stream().allMatch(it -> it.contains("to stack " + owner)));
  }

  @Test
  void rejectsVolumeWithDifferentOptionsAndSuggestsFix() {
    Map<String, String> moved = Map.of("type", "nfs", "device", ":/data", "o", "addr=10.0.0.2,rw");

    assertThat(existing("local", NFS).findMismatch(mount(STACK, "", moved), "node-2"))
        .hasValue(
            "volume v already exists on node-2 with different options: to keep its data, restore the"
                + " options or declare it as external; for a new volume, use a different name"
                + " (mismatched: o)");
  }

  @Test
  void reportsMismatchForAddedOrRemovedOptions() {
    assertThat(existing("local", NFS).findMismatch(mount(STACK, "", Map.of()), "n").orElseThrow())
        .endsWith("(mismatched: device, o, type)");
    assertThat(existing("local", Map.of()).findMismatch(mount(STACK, "", NFS), "n").orElseThrow())
        .endsWith("(mismatched: device, o, type)");
    assertThat(
            existing("local", Map.of())
                .findMismatch(mount(STACK, "x", Map.of()), "n")
                .orElseThrow())
        .endsWith("(mismatched: driver)");
  }

  @Test
  void mismatchMessageDoesNotLeakPassword() {
    Map<String, String> before = Map.of("type", "cifs", "device", "//h/s", "o", "password=hunter1");
    Map<String, String> after = Map.of("type", "cifs", "device", "//h/s", "o", "password=hunter2");

    assertThat(existing("local", before).findMismatch(mount(STACK, "", after), "n").orElseThrow())
        .doesNotContain("hunter");
  }

  @Test
  void acceptsEquivalentOptions() {
    Map<String, String> reordered =
        Map.of("type", "nfs", "device", ":/data", "o", "rw,addr=10.0.0.1", "size", "");

    assertThat(existing("local", NFS).findMismatch(mount(STACK, "local", reordered), "n"))
        .isEmpty();
    assertThat(existing("local", Map.of()).findMismatch(mount(STACK, "local", Map.of()), "n"))
        .isEmpty();
    assertThat(existing("x/y:latest", Map.of()).findMismatch(mount(STACK, "x/y", Map.of()), "n"))
        .isEmpty();
  }

  @Test
  void ignoresUnknownOptionsOfPluginVolumeCreatedOnAnotherNode() {
    assertThat(
            existing("x/y", Map.of())
                .findMismatch(mount(STACK, "x/y", Map.of("size", "1")), "node-2"))
        .isEmpty();
  }

  @Test
  void volumeIsDeclaredOnlyIfItHasLabelsDriverOrOptions() {
    assertThat(mount(Map.of(), "", Map.of()).declaresVolume()).isFalse();
    assertThat(Mount.of(Mount.Type.VOLUME, "", "/v", false).declaresVolume()).isFalse();
    assertThat(Mount.of(Mount.Type.BIND, "/v", "/v", false).declaresVolume()).isFalse();
    assertThat(mount(STACK, "", Map.of()).declaresVolume()).isTrue();
    assertThat(mount(Map.of(), "", NFS).declaresVolume()).isTrue();
    assertThat(mount(Map.of(), "local", Map.of()).declaresVolume()).isTrue();
  }
}
