package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TestPatternTest {
  private static final List<TestClass> TESTS =
      List.of(
          new TestClass("agent", "agent/src/test/java/a/DiskIT.java"),
          new TestClass("testing/sim", "testing/sim/src/test/java/a/DiskSimTest.java"),
          new TestClass("testing/sim", "testing/sim/src/test/java/a/SimTest.java"));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SimTest | SimTest",
        "*SimTest | DiskSimTest SimTest",
        "*SimTest,!SimTest | DiskSimTest",
        "SimTest,DiskIT,SimTest | SimTest DiskIT",
        "sim/Disk* | DiskSimTest"
      })
  void selectsClasses(String pattern, String expected) {
    assertThat(TestPattern.select(pattern, TESTS, Job.ALL))
        .extracting(Job::title)
        .containsExactly(expected.split(" "));
  }

  @Test
  void selectsMethods() {
    String methods = TestPattern.select("DiskIT#*Full+stops", TESTS, Job.ALL).getFirst().methods();

    assertThat(List.of("diskIsFull", "stops", "stopsLater"))
        .filteredOn(name -> name.matches(methods))
        .containsExactly("diskIsFull", "stops");
  }

  @Test
  void rejectsATermThatMatchesNothing() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> TestPattern.select("SimTest,DiscIT", TESTS, Job.ALL))
        .withMessage("no test class matches 'DiscIT'");
  }
}
