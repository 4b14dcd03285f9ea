package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.ComposeOracle.Case;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.normalize.CanonicalForm;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.normalize.Normalizer;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ComposeVersion;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Property tests that run on recorded stack files and on random mutations of them. */
class StrictPropertiesTest {
  private static final long SEED = 3_013;
  private static final int TEXT_MUTATIONS = 10_000;
  private static final int TREE_MUTATIONS = 3_000;

  /**
   * Number of real-world stack files to mutate. A few are enough, because they are about a hundred
   * times longer than the synthetic ones.
   */
  private static final int REAL_FILES = 5;

  private static List<Case> deployable(List<Case> cases) {
    return cases.stream().filter(Case::accepted).toList();
  }

  private static Mapping normalizeAgain(Case file, Mapping normal) {
    Problems problems = new Problems();
    FileContext context = new FileContext(file.directory(), file.inputs(), file.inputs());
    Mapping expanded =
        new Normalizer(context, new InlineFiles(context.files()), Dialect.DOCKER_STACK, problems)
            .normalize(normal);
    Mapping result =
        new CanonicalForm(Dialect.DOCKER_STACK, problems).of(expanded, ComposeVersion.text(normal));
    assertThat(problems.inSourceOrder(List.of()))
        .as(file.name())
        .allMatch(StrictPropertiesTest::isWarning);
    return result;
  }

  private static boolean isWarning(Problem problem) {
    return problem.severity() == Problem.Severity.WARNING;
  }

  @Test
  void normalizationIsIdempotent() {
    assertIdempotent(ComposeOracle.PROBES);
  }

  @Test
  @Tag("corpus")
  void propertiesHoldForThirdPartyFiles() {
    ComposeOracle oracle = ComposeOracle.thirdParty();
    assertIdempotent(oracle);
    List<Case> cases = new ArrayList<>(ComposeOracle.PROBES.cases());
    cases.addAll(oracle.cases().subList(0, REAL_FILES));
    mutateText(deployable(cases));
    mutateTrees(deployable(cases));
  }

  private static void assertIdempotent(ComposeOracle oracle) {
    for (Case testCase : oracle.cases()) {
      NormalizeResult once =
          ManifestReader.normalize(
              List.of(testCase.source()),
              testCase.inputs(),
              testCase.inputs(),
              testCase.strictOptions());
      if (once instanceof NormalizeResult.Accepted accepted) {
        PlainTree normal = PlainTree.of(accepted.file());
        PlainTree twice = PlainTree.of(normalizeAgain(testCase, accepted.file()));
        assertThat(normal.difference(twice)).as(testCase.name()).isEmpty();
      }
    }
  }

  @Test
  void mutatedTextIsAcceptedOrRejectedWithPosition() {
    mutateText(deployable(ComposeOracle.PROBES.cases()));
  }

  private static void mutateText(List<Case> cases) {
    Mutator mutator = new Mutator(SEED);
    int accepted = 0;
    for (int i = 0; i < TEXT_MUTATIONS; i++) {
      Case testCase = cases.get(i % cases.size());
      accepted += readAndCheck(testCase, mutator.mutate(testCase.source().text())) ? 1 : 0;
    }
    System.out.printf(
        "mutated text: %d of %d accepted, the rest rejected with a position (seed %d)%n",
        accepted, TEXT_MUTATIONS, SEED);
    assertThat(accepted).isBetween(TEXT_MUTATIONS / 20, TEXT_MUTATIONS);
  }

  @Test
  void mutatedTreeIsConvertedOrRejectedWithPosition() {
    mutateTrees(deployable(ComposeOracle.PROBES.cases()));
  }

  private static void mutateTrees(List<Case> cases) {
    Mutator mutator = new Mutator(SEED);
    int accepted = 0;
    for (int i = 0; i < TREE_MUTATIONS; i++) {
      Case testCase = cases.get(i % cases.size());
      Mapping tree =
          new YamlReader(new Problems())
              .read(testCase.name(), testCase.source().text())
              .orElse(Mapping.empty(dev.skep.api.wire.json.Position.startOf("")));
      Mapping mutated =
          mutator.mutate(tree).with("version", Scalar.text(tree.position(), "3." + i % 14));
      String text = YamlWriter.write(mutated);
      accepted += readAndCheck(testCase, text) ? 1 : 0;
    }
    System.out.printf(
        "mutated trees: %d of %d accepted, the rest rejected with a position (seed %d)%n",
        accepted, TREE_MUTATIONS, SEED);
    assertThat(accepted).isBetween(TREE_MUTATIONS / 10, TREE_MUTATIONS);
  }

  /**
   * Reads the text in both default and strict mode, and converts some inputs to requests in default
   * mode as well. Returns whether strict mode accepts the text.
   */
  private static boolean readAndCheck(Case file, String text) {
    List<Source> sources = List.of(new Source("f.yml", text));
    ReadOptions lenient = new ReadOptions("s", file.directory(), FeatureCheck.SKIPPED);
    try {
      assertHavePositions(
          ManifestReader.read(sources, file.inputs(), file.inputs(), lenient).problems());
      if (file.name().length() % 4 == 0) {
        assertHavePositions(
            ManifestReader.requests(sources, file.inputs(), file.inputs(), lenient).problems());
      }
      NormalizeResult strict =
          ManifestReader.requests(sources, file.inputs(), file.inputs(), file.strictOptions());
      assertHavePositions(strict.problems());
      boolean rejected = strict instanceof NormalizeResult.Rejected;
      assertThat(strict.problems().stream().anyMatch(problem -> !isWarning(problem)))
          .isEqualTo(rejected);
      return !rejected;
    } catch (RuntimeException | StackOverflowError e) {
      throw new AssertionError("reader threw an exception for:\n" + text, e);
    }
  }

  private static void assertHavePositions(List<Problem> problems) {
    assertThat(problems).allMatch(problem -> problem.line() > 0 && problem.column() > 0);
  }
}
