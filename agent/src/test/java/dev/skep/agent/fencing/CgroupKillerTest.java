package dev.skep.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CgroupKillerTest {
  private static final String CONTAINER = "c0ffee00".repeat(8);

  @TempDir Path files;
  private Process process = startProcess();

  private static Process startProcess() {
    try {
      return new ProcessBuilder("sleep", "600").start();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @BeforeEach
  void createProcAndCgroupDirectories() throws IOException {
    Files.createDirectories(files.resolve("proc").resolve(String.valueOf(process.pid())));
    Files.createDirectories(files.resolve("groups"));
  }

  @AfterEach
  void killProcess() {
    process.destroyForcibly();
  }

  private CgroupKiller killerForCgroup(String line) throws IOException {
    Files.writeString(files.resolve("proc/" + process.pid() + "/cgroup"), line + "\n");
    return new CgroupKiller(files.resolve("proc"), files.resolve("groups"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0::/docker/%s",
        "0::/system.slice/docker-%s.scope",
        "0::/system.slice/docker-%s.scope/inside",
        "12:freezer:/docker/%s",
        "0::/../../docker/%s"
      })
  void killsProcessesInContainerCgroup(String line) throws IOException, InterruptedException {
    assertThat(killerForCgroup(line.formatted(CONTAINER)).kill(CONTAINER)).isTrue();
    assertThat(process.waitFor(10, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void writesCgroupKillFileOnCgroupV2() throws IOException {
    Path group = Files.createDirectories(files.resolve("groups/docker").resolve(CONTAINER));
    Files.writeString(group.resolve("cgroup.kill"), "");
    killerForCgroup("0::/docker/" + CONTAINER + "/inside").kill(CONTAINER);
    assertThat(group.resolve("cgroup.kill")).hasContent("1");
  }

  @Test
  void thawsThePauseGroupOnCgroupV1() throws IOException {
    Path group = files.resolve("groups/freezer/docker").resolve(CONTAINER);
    Path state = Files.createDirectories(group.resolve("skep-pause")).resolve("freezer.state");
    Files.writeString(state, "FROZEN");

    killerForCgroup("12:freezer:/docker/" + CONTAINER + "/skep-pause").kill(CONTAINER);

    assertThat(state).hasContent("THAWED");
  }

  @Test
  void doesNotKillProcessesOfOtherContainers() throws IOException {
    assertThat(killerForCgroup("0::/docker/" + "d".repeat(64)).kill(CONTAINER)).isFalse();
    assertThat(process.isAlive()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/", "docker", "c0ffee", ".."})
  void ignoresInvalidContainerId(String text) throws IOException {
    assertThat(killerForCgroup("0::/docker/" + CONTAINER + "/..").kill(text)).isFalse();
    assertThat(process.isAlive()).isTrue();
  }
}
