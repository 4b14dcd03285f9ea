package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Ingress;
import dev.skep.server.SkepLauncher;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands of the tutorial and the README on a host with a real Docker Engine, and
 * compares their output with the page.
 *
 * <p>Each {@code shell} code block runs in bash, unless {@code <!-- not run -->} precedes it. It
 * must succeed, unless a comment such as {@code <!-- exit 1 -->} precedes it. If a {@code text}
 * block follows directly, the output must contain its lines, except for IDs and ages. Three dots
 * mark omitted output.
 */
class TutorialIT {
  private static final Pattern STEP =
      Pattern.compile(
          "(?ms)^(?:<!-- (?:exit (?<code>\\d+)|(?<skip>not run)) -->\\n)?"
              + "```shell\\n(?<commands>.*?)^```\\n(?:\\n```text\\n(?<output>.*?)^```)?");

  /** Matches IDs and ages, which differ between runs. */
  private static final Pattern VARIABLE =
      Pattern.compile(
          "\\b([a-z0-9]{12}|[a-z0-9]{25})\\b"
              + "|(\\d+|less than a|about a) (second|minute)s? ago");

  /** There is no internet access, so the test bed's BusyBox image replaces these public images. */
  private static final List<String> PUBLIC_IMAGES = List.of("busybox:1.37", "nginx:1.27");

  private static final Path PACKAGES = Path.of("..", "target", "packages");

  @ParameterizedTest
  @ValueSource(strings = {"docs/getting-started.md", "README.md"})
  void commandsProduceTheDocumentedOutput(String page, @TempDir Path directory) throws IOException {
    Prerequisites.requireRoot("a test bed");
    Prerequisites.ensureForTutorial();
    List<MatchResult> steps =
        STEP.matcher(Files.readString(Path.of("..", page)))
            .results()
            .filter(step -> step.group("skip") == null)
            .toList();
    assertThat(steps).isNotEmpty();

    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(1)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .start();
    try (RealCluster cluster = RealCluster.uninitialized(bed)) {
      Host host = cluster.host(1);
      cluster.startDaemon(host);
      PUBLIC_IMAGES.forEach(
          name -> host.docker("tag", cluster.image("skep/web:1"), name).orThrow());
      if (steps.stream().anyMatch(step -> step.group("commands").contains("routes:"))) {
        String proxy = ExampleImages.ROUTES.publish(bed, PACKAGES).get("PROXY_IMAGE");
        host.docker("tag", Objects.requireNonNull(proxy), Ingress.Spec.DEFAULTS.image()).orThrow();
      }
      String setup =
          "cd %s; export PATH=%s:$PATH; exec 2>&1\n"
              .formatted(
                  Files.createDirectory(host.directory().resolve("hello")),
                  SkepLauncher.install(host.directory(), RealCluster.socket(host)));
      // Each host has its own /run, so the default socket path can be used.
      host.exec("mkdir", "/run/skep").orThrow();
      host.exec("ln", "-s", RealCluster.socket(host).toString(), "/run/skep/skep.sock").orThrow();
      steps.forEach(step -> run(host, setup, step));
    }
  }

  private static void run(Host host, String setup, MatchResult step) {
    String commands = step.group("commands");
    ExecResult result = host.exec(List.of("bash", "-ec", setup + commands), RealCluster.TIMEOUT);
    String transcript = commands + result.stdout();

    assertThat(result.exitCode())
        .as(transcript)
        .isEqualTo(Integer.parseInt(Objects.requireNonNullElse(step.group("code"), "0")));
    List<String> documented = normalize(Objects.requireNonNullElse(step.group("output"), ""));
    List<String> actual = normalize(result.stdout());
    for (String line : documented) {
      String prefix = line.replaceFirst("\\.{3}$", "");
      assertThat(actual)
          .as("'%s' in the output of %s", line, transcript)
          .anyMatch(
              printed -> line.endsWith("...") ? printed.startsWith(prefix) : printed.equals(line));
    }
  }

  private static List<String> normalize(String output) {
    return output
        .lines()
        .map(line -> VARIABLE.matcher(line).replaceAll("*").strip().replaceAll(" +", " "))
        .filter(line -> !line.isEmpty())
        .toList();
  }
}
