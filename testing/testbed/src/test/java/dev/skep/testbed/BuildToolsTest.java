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

/** Tests what {@code make} does on a machine that has none of the build tools. */
class BuildToolsTest {
  @TempDir Path machine;

  @BeforeEach
  void installBasicTools() throws IOException {
    Files.createDirectory(machine.resolve("bin"));
    for (String tool :
        List.of(
            "sed",
            "grep",
            "dirname",
            "readlink",
            "cp",
            "mv",
            "rm",
            "mkdir",
            "tar",
            "gzip",
            "sha256sum",
            "uname")) {
      Files.createSymbolicLink(machine.resolve("bin/" + tool), Command.find(tool).orElseThrow());
    }
    script("packages/bin/mvn", "");
    script("packages/bin/npm", "");
    script("packages/bin/ssh-keygen", "");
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
        .contains("apt-get install -y openjdk-25-jdk-headless maven npm openssh-client");
    assertThat(ensureTools().orThrow().stderr()).isEmpty();
  }

  @Test
  void printsInstallCommandForOtherUsers() {
    ExecResult result = ensureTools();

    assertThat(result.succeeded()).isFalse();
    assertThat(result.stderr())
        .contains(
            "JDK 25, Maven, npm, ssh-keygen.",
            "  sudo apt-get install -y openjdk-25-jdk-headless maven npm openssh-client\n");
    assertThat(machine.resolve("jdk")).doesNotExist();
  }

  /** Moves the JDK from the system's packages to its publisher, as on Debian 12. */
  private void withoutJdkPackage() throws IOException {
    script("bin/apt-cache", "exit 100");
    Files.move(machine.resolve("packages/jdk"), machine.resolve("upstream"));
  }

  @Test
  void suggestsAnotherSourceIfSystemHasNoJdkPackage() throws IOException {
    withoutJdkPackage();

    assertThat(ensureTools().stderr())
        .contains(
            "  sudo apt-get install -y curl maven npm openssh-client && ../../.mvn/install-jdk\n");
  }

  @Test
  void installsJdkWithConda() throws IOException {
    withoutJdkPackage();
    script("bin/id", "echo 0");
    script("bin/micromamba", "mkdir -p \"$5/lib\" && cp -R \"$HOME/upstream\" \"$5/lib/jvm\"");

    assertThat(ensureTools().orThrow().stderr()).contains("Installing JDK 25 from conda-forge");
    assertThat(ensureTools().orThrow().stderr()).isEmpty();
  }

  @Test
  void downloadsJdkAgainAfterIncompleteOrChangedDownload() throws IOException {
    withoutJdkPackage();
    script("bin/id", "echo 0");
    String download =
        "while [ \"$1\" != --output ]; do shift; done; tar -czf \"$2\" -C \"$HOME\" upstream";
    script("packages/bin/curl", download + "; exit 18");

    assertThat(ensureTools().stderr()).contains("could not be found: JDK 25.");

    script("bin/curl", download);
    assertThat(ensureTools().stderr())
        .contains("does not match its checksum", "could not be found: JDK 25.");

    Files.delete(machine.resolve("bin/sha256sum"));
    script("bin/sha256sum", "");

    assertThat(ensureTools().orThrow().stderr()).contains("Installing Eclipse Temurin 25");
    assertThat(ensureTools().orThrow().stderr()).isEmpty();
  }
}
