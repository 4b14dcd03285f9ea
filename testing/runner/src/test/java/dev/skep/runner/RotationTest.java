package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RotationTest {
  private static final Project SKEP = Project.at(Path.of("../.."));
  private static final Pattern TAG = Pattern.compile("(?m)^\\s*@Tag\\(\"(\\w+)\"\\)");

  /** The classes that run only in a soak part, because they take five minutes or more. */
  private static final Set<String> LONG =
      Set.of(
          "AptRepositoryIT",
          "ClusterLifecycleIT",
          "ClusterMaintenanceIT",
          "ClusterTutorialIT",
          "ComposeApplicationsIT",
          "DatabaseFailoversIT",
          "DatabaseMovesIT",
          "GuestHostIT",
          "GuestManagerIT",
          "KeycloakIT",
          "NodeRebootIT",
          "PatroniIT",
          "PlantedBugsTest",
          "RabbitMqIT",
          "ResourcePressureIT",
          "TranscriptIT");

  private static Stream<String> tagsOf(TestClass test) {
    return TAG.matcher(SKEP.read(test.source())).results().map(match -> match.group(1));
  }

  @Test
  void everyClassThatDoesNotAlwaysRunInFullIsInExactlyOneShare() {
    Rotation rotation = Rotation.read(SKEP);
    List<String> expected =
        SKEP.tests().stream()
            .filter(test -> !rotation.alwaysRuns(test) || tagsOf(test).anyMatch("slow"::equals))
            .map(TestClass::simpleName)
            .filter(name -> !LONG.contains(name))
            .toList();

    List<String> listed =
        IntStream.rangeClosed(1, Rotation.SHARES)
            .mapToObj(rotation::share)
            .flatMap(List::stream)
            .flatMap(job -> job.classes().stream())
            .map(TestClass::simpleName)
            .toList();

    assertThat(expected.stream().filter(name -> Collections.frequency(listed, name) != 1))
        .as("add each of these classes to exactly one share in " + Rotation.FILE)
        .isEmpty();
    assertThat(listed.stream().filter(name -> !expected.contains(name)))
        .as("remove these classes from the shares in " + Rotation.FILE)
        .isEmpty();
  }

  @Test
  void makeTargetsNameEveryLongClassAndOnlyExistingOnes() {
    List<String> named =
        Pattern.compile("--tests=([^$\\s']+)")
            .matcher(SKEP.read("Makefile") + SKEP.read("testing/soak.mk"))
            .results()
            .map(match -> match.group(1))
            .peek(pattern ->
                TestPattern.select(pattern, SKEP.tests(), it -> SKEP.read(it.source()), Job.ALL))
            .flatMap(pattern -> Stream.of(pattern.split("[,#]")))
            .toList();

    assertThat(named).containsAll(LONG);
  }

  @Test
  void testsHaveOnlyTagsThatSomeTargetUses() {
    assertThat(SKEP.tests().stream().flatMap(RotationTest::tagsOf).collect(Collectors.toSet()))
        .containsOnly("slow", "scenario", "corpus");
  }

  @Test
  void fifteenPeriodsWithCommitsSelectEveryShareOnceRegardlessOfTheirCommitsAndGaps() {
    List<Long> commits = new ArrayList<>();
    List<Integer> shares = new ArrayList<>();
    for (int period = 0; period < Rotation.SHARES; period++) {
      long start = Duration.ofDays(period * 5L).toSeconds();
      commits.add(start);
      int share = Rotation.shareOf(commits);
      commits.addAll(List.of(start + 60, start + 3600));
      assertThat(Rotation.shareOf(commits)).as("after further commits").isEqualTo(share);
      shares.add(share);
    }

    assertThat(shares).doesNotHaveDuplicates().allMatch(it -> it >= 1 && it <= Rotation.SHARES);
  }

  @Test
  void coreRepeatsNoClassOfTheShare(@TempDir Path root) {
    SampleProject sample = new SampleProject(root);
    Stream.of("AIT", "BIT", "CIT", "DTest").forEach(name -> sample.source("app", name, ""));
    sample.write(Rotation.FILE, "# A comment\n[core]\nAIT BIT\n\n[1]\nAIT\nCIT\nDTest\n");
    Rotation rotation = Rotation.read(sample.project());

    assertThat(rotation.core(List.of()))
        .extracting(Job::title, Job::tags)
        .containsExactly(tuple("AIT+BIT", Job.FAST));
    assertThat(rotation.core(rotation.share(1))).extracting(Job::title).containsExactly("BIT");
    assertThat(rotation.share(1))
        .extracting(Job::title, Job::tags)
        .containsExactly(tuple("AIT", Job.ALL), tuple("CIT", Job.ALL), tuple("DTest", Job.SLOW));
    assertThatIllegalArgumentException().isThrownBy(() -> Rotation.parseShare("16"));
  }
}
