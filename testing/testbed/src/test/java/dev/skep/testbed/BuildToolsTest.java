package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what {@code make} does on a machine that has none of JDK 25, Maven and npm. */
class BuildToolsTest {
  @TempDir Path machine;

  @BeforeEach
  void installBasicTools() throws IOException {
    Files.createDirectory(machine.resolve("bin"));
    for (String tool : List.of("sed", "grep", "dirname", "readlink", "cp")) {
      Files.createSymbolicLink(machine.resolve("bin/" + tool), Command.find(tool).orElseThrow());
    }
    script("packages/bin/mvn", "");
    script("packages/bin/npm", "");
    script("packages/jdk/bin/javac", "");
    Files.writeString(machine.resolve("packages/jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");
    script("bin/apt-get", "[ \"$1\" = update ] || cp -R \"$HOME\"/packages/* \"$HOME\"");
    script("bin/apt-cache", "echo \"Package: $2\"");
    script("bin/id", "echo 1000");
  }

  private void script(String path, String body) throws IOException {
    Path file = machine.resolve(path);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + body + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private ExecResult ensureTools() {
    return Command.of(List.of("/bin/sh"), "../../.mvn/ensure-tools")
        .withEnvironment(
            Map.of(
                "PATH", machine.resolve("bin").toString(),
                "HOME", machine.toString(),
                "JAVA_HOME", "",
                "SKEP_JDK_HOMES", machine.resolve("jdk").toString()))
        .run(Duration.ofMinutes(1));
  }

  @Test
  void installsMissingToolsAsRoot() throws IOException {
    script("bin/id", "echo 0");

    assertThat(ensureTools().orThrow().stderr())
        .contains("apt-get install -y openjdk-25-jdk-headless maven npm");
    assertThat(ensureTools().orThrow().stderr()).isEmpty();
  }

  @Test
  void printsInstallCommandForOtherUsers() {
    ExecResult result = ensureTools();

    assertThat(result.succeeded()).isFalse();
    assertThat(result.stderr())
        .contains(
            "JDK 25 and Maven", "  sudo apt-get install -y openjdk-25-jdk-headless maven npm\n");
    assertThat(machine.resolve("jdk")).doesNotExist();
  }

  @Test
  void suggestsAnotherSourceIfSystemHasNoJdkPackage() throws IOException {
    script("bin/apt-cache", "exit 100");
    script("bin/micromamba", "");

    assertThat(ensureTools().stderr())
        .contains("  sudo apt-get install -y maven npm && micromamba create", "openjdk=25\n");
  }
}
