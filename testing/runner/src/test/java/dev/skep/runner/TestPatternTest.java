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

  private static List<Job> select(String pattern) {
    return TestPattern.select(pattern, TESTS, _ -> "void diskIsFull() {} void stops() {}", Job.ALL);
  }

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
    assertThat(select(pattern)).extracting(Job::title).containsExactly(expected.split(" "));
  }

  @Test
  void selectsMethods() {
    String methods = select("DiskIT#*Full+stops").getFirst().methods();

    assertThat(List.of("diskIsFull", "stops", "stopsLater"))
        .filteredOn(name -> name.matches(methods))
        .containsExactly("diskIsFull", "stops");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SimTest,DiscIT | no test class matches 'DiscIT'",
        "SimTest,DiskIT#stops+stopz | no method that DiskIT declares matches 'stopz'",
        "SimTest,!Sim* | excludes all classes"
      })
  void rejectsANameThatMatchesNothing(String pattern, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> select(pattern))
        .withMessageContaining(message);
  }
}
