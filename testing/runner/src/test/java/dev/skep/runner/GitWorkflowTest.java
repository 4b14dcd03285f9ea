package dev.skep.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what {@code make check} and {@code make soak} remember, in a real repository. */
class GitWorkflowTest {
  private static final Path SOAK = Path.of("../soak").toAbsolutePath();
  private static final String COMMIT =
      "git add --all && git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false"
          + " commit --quiet --allow-empty --message=change";

  private final SampleProject sample;

  GitWorkflowTest(@TempDir Path root) throws Exception {
    sample = new SampleProject(root);
    sample.write(".gitignore", "target/\n.cache/\n");
    sample.write("target/ran", "");
    // A part interrupts the run, or fails, if a file in target says so.
    sample.write(
        "make",
        """
        echo "$2" >> target/ran
        [ ! -e "target/interrupt-$2" ] || kill $PPID
        [ ! -e "target/interrupt-$2" ] && [ ! -e "target/fail-$2" ]
        """);
    shell("git init --quiet --initial-branch=main && " + COMMIT);
  }

  /** Returns the script's output, followed by its exit status. */
  private String shell(String script) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("sh", "-c", script + "; echo status $?")
            .directory(sample.root().toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return output.strip();
  }

  private String soak() throws IOException, InterruptedException {
    return shell(": > target/ran; MAKE='sh make' '" + SOAK + "' run one/a one/b two/c");
  }

  private List<String> partsThatRan() throws IOException {
    return Files.readAllLines(sample.root().resolve("target/ran"));
  }

  @Test
  void recentChangesEndAtTheLastCommitAndIncludeTheWorkingTree() throws Exception {
    GitHistory git = new GitHistory(sample.root());
    assertThat(git.recentlyChangedFiles(Duration.ofHours(6))).contains("make");

    shell("export GIT_COMMITTER_DATE=2090-01-01T00:00:00Z; touch old && " + COMMIT);
    shell("export GIT_COMMITTER_DATE=2090-01-01T02:00:00Z; touch recent && " + COMMIT);
    shell("export GIT_COMMITTER_DATE=2090-01-01T07:00:00Z; touch last && " + COMMIT);
    sample.write("untracked", "");

    assertThat(git.recentlyChangedFiles(Duration.ofHours(6)))
        .containsExactly("last", "recent", "untracked");
  }

  @Test
  void changeHasEverythingSinceTheBranchPointOrTheLastPass() throws Exception {
    GitHistory git = new GitHistory(sample.root());
    shell("git switch --quiet --create topic && git mv make renamed && " + COMMIT);
    sample.write("untracked", "");

    assertThat(git.changedFiles(git.defaultBase(), git.workingTree()))
        .containsExactly("make", "renamed", "untracked");
    assertThat(shell("git status --porcelain")).startsWith("?? untracked");

    git.recordPassed(git.workingTree());
    sample.write("renamed", "edited");

    assertThat(git.changedFiles(git.defaultBase(), git.workingTree())).containsExactly("renamed");
  }

  @Test
  void soakContinuesAfterAnInterruption() throws Exception {
    sample.write("target/interrupt-soak-b", "");
    assertThat(soak()).containsPattern("two +c +never").endsWith("status 130");

    Files.delete(sample.root().resolve("target/interrupt-soak-b"));
    String commit = shell("git rev-parse HEAD").substring(0, 9);

    assertThat(soak()).containsPattern("one +a +" + commit).endsWith("status 0");
    assertThat(partsThatRan()).containsExactly("soak-b", "soak-c");
  }

  @Test
  void soakRunsAllPartsDespiteAFailureAndRepeatsTheFailedOneFirstAfterAFix() throws Exception {
    sample.write("target/fail-soak-b", "");
    assertThat(soak()).contains("Failed: soak-b").endsWith("status 1");
    assertThat(partsThatRan()).containsExactly("soak-a", "soak-b", "soak-c");

    shell("rm target/fail-soak-b && " + COMMIT);

    assertThat(soak()).endsWith("status 0");
    assertThat(partsThatRan()).containsExactly("soak-b", "soak-a", "soak-c");
  }

  @Test
  void soakRefusesUncommittedChanges() throws Exception {
    sample.write("new", "");

    assertThat(soak()).contains("commit your changes first").endsWith("status 2");
    assertThat(partsThatRan()).isEmpty();
  }
}
