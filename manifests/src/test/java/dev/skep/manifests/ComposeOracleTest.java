package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.Problem;
import dev.skep.manifests.ComposeOracle.Case;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.normalize.PrintedForm;
import dev.skep.manifests.support.FeatureCheck;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the manifest reader's output with recorded Docker CLI results. */
class ComposeOracleTest {
  /**
   * Corpus files that are expected to be rejected because skep's model cannot represent their
   * settings.
   */
  private static final Set<String> UNSUPPORTED_BY_MODEL =
      Set.of(
          // Secret drivers: a skep secret always has content.
          "sec-driver.yml",
          // Credential specs: Windows nodes are not supported.
          "svc-credspec-config.yml",
          "svc-credspec-file.yml",
          // Values that both a Swarm manager and skep's model reject.
          "endpoint-foo.yml",
          "port-long-badmode.yml",
          "restartpol-no.yml");

  /** The expected number of files in each comparison. The counts reveal missing data. */
  private record Counts(int printed, int deployed, int outsideModel, int runnable) {}

  @Nested
  class Probes extends Comparisons {
    Probes() {
      super(ComposeOracle.PROBES, new Counts(168, 155, UNSUPPORTED_BY_MODEL.size(), 172));
    }
  }

  @Nested
  @Tag("corpus")
  class ThirdPartyFiles extends Comparisons {
    ThirdPartyFiles() {
      super(ComposeOracle.thirdParty(), new Counts(241, 217, 0, 188));
    }
  }

  /** The comparisons that run on each collection. */
  abstract static class Comparisons {
    private final ComposeOracle oracle;
    private final Counts counts;

    private Comparisons(ComposeOracle oracle, Counts counts) {
      this.oracle = oracle;
      this.counts = counts;
    }

    /**
     * The desired stack is derived from the API requests, so the two must match. The exceptions are
     * files that are rejected because skep's model cannot represent them.
     */
    @Test
    void desiredStackMatchesDockerStackDeployRequests() {
      OracleComparison verdicts = new OracleComparison("acceptance of the desired stack");
      OracleComparison stacks = new OracleComparison("desired stack");
      for (Case item : oracle.cases()) {
        if (UNSUPPORTED_BY_MODEL.contains(item.name())) {
          continue;
        }
        ReadResult result = read(item, item.inputs(), item.strictOptions());
        verdicts.compare(
            item.name(),
            result instanceof ReadResult.Accepted == item.accepted(),
            () -> item.error() + " / skep reports " + result.problems());
        if (result instanceof ReadResult.Accepted accepted && item.specs().isPresent()) {
          PlainTree expected = PlainTree.ofJson(SwarmJson.expected(item.specs().get()));
          PlainTree actual = PlainTree.ofJson(SwarmJson.of(accepted.stack()));
          stacks.compare(item.name(), expected.equals(actual), () -> expected.difference(actual));
        }
      }
      verdicts.assertAllMatch(oracle.size() - counts.outsideModel());
      stacks.assertAllMatch(counts.deployed() - counts.outsideModel());
    }

    @Test
    void strictModeNormalizesLikeDockerStackConfig() {
      OracleComparison withoutEnv = new OracleComparison("config_bare");
      OracleComparison config = new OracleComparison("config");
      OracleComparison normalized = new OracleComparison("normalized");
      for (Case item : oracle.cases()) {
        NormalizeResult emptyEnvResult = normalize(item, item.emptyEnvInputs());
        NormalizeResult result = normalize(item, item.inputs());
        withoutEnv.compare(
            item.name(),
            item.configAcceptedWithoutEnv() == isAccepted(emptyEnvResult),
            () -> emptyEnvResult.problems().toString());
        config.compare(
            item.name(),
            item.configAccepted() == isAccepted(result),
            () -> item.error() + " / skep reports " + result.problems());
        if (result instanceof NormalizeResult.Accepted accepted && item.normalized().isPresent()) {
          PlainTree expected = PlainTree.ofYaml(item.normalized().get());
          PlainTree actual = PlainTree.of(PrintedForm.of(accepted.file()));
          normalized.compare(
              item.name(), expected.equals(actual), () -> expected.difference(actual));
        }
      }
      withoutEnv.assertAllMatch(oracle.size());
      config.assertAllMatch(oracle.size());
      normalized.assertAllMatch(counts.printed());
    }

    @Test
    void strictModeProducesSameRequestsAsDockerStackDeploy() {
      OracleComparison deploy = new OracleComparison("deploy");
      OracleComparison specs = new OracleComparison("specs");
      for (Case item : oracle.cases()) {
        NormalizeResult requests =
            ManifestReader.requests(
                List.of(item.source()), item.inputs(), item.inputs(), item.strictOptions());
        deploy.compare(
            item.name(),
            item.accepted() == isAccepted(requests),
            () -> item.error() + " / skep reports " + requests.problems());
        if (requests instanceof NormalizeResult.Accepted accepted && item.specs().isPresent()) {
          PlainTree expected = PlainTree.ofJson(item.specs().get());
          PlainTree actual = PlainTree.of(accepted.file());
          specs.compare(item.name(), expected.equals(actual), () -> expected.difference(actual));
        }
      }
      deploy.assertAllMatch(oracle.size());
      specs.assertAllMatch(counts.deployed());
    }

    private static NormalizeResult normalize(Case item, Inputs inputs) {
      return ManifestReader.normalize(List.of(item.source()), inputs, inputs, item.strictOptions());
    }

    private static boolean isAccepted(NormalizeResult normalized) {
      return normalized instanceof NormalizeResult.Accepted;
    }

    @Test
    void everyProblemHasSourcePosition() {
      int runnable = 0;
      List<Case> cases = oracle.cases();
      for (Case item : cases) {
        ReadResult result = read(item, item.inputs(), ReadOptions.of("s", item.directory()));
        assertThat(result.problems())
            .as(item.name())
            .allMatch(problem -> problem.line() > 0 && problem.column() > 0);
        boolean hasError =
            result.problems().stream()
                .anyMatch(problem -> problem.severity() == Problem.Severity.ERROR);
        assertThat(hasError).as(item.name()).isEqualTo(result instanceof ReadResult.Rejected);
        runnable += result instanceof ReadResult.Accepted ? 1 : 0;
      }
      assertThat(runnable).as("files accepted in default mode").isEqualTo(counts.runnable());
    }

    @Test
    void recordedInputsAndStoredManifestReproduceClientResult() {
      for (Case item : oracle.cases()) {
        ReadOptions options = new ReadOptions("s", item.directory(), FeatureCheck.SKIPPED);
        ReadResult client = read(item, item.inputs(), options);
        assertThat(read(item, client.inputs(), options)).as(item.name()).isEqualTo(client);
        // Inline content is not stored with the manifest, so such a manifest cannot be read again.
        if (client instanceof ReadResult.Accepted accepted
            && !accepted.stack().manifest().contains("\"content\":\"\"")) {
          // A variable is needed only if it is the source of a secret or config.
          Map<String, String> sources = new HashMap<>(item.inputs().variables());
          sources
              .keySet()
              .removeIf(name ->
                  !accepted.stack().manifest().contains("\"environment\":\"" + name + "\""));
          Inputs filesOnly = new Inputs(sources, item.inputs().files());
          ReadResult reread =
              ManifestReader.read(
                  List.of(new Source("kept", accepted.stack().manifest())),
                  filesOnly,
                  filesOnly,
                  options);
          assertThat(TestManifests.stack(reread).withUnsetValues(List.of()))
              .as(item.name())
              .isEqualTo(accepted.stack().withUnsetValues(List.of()));
        }
      }
    }

    private static ReadResult read(Case item, Inputs inputs, ReadOptions options) {
      return ManifestReader.read(List.of(item.source()), inputs, inputs, options);
    }
  }
}
