package dev.skep.bench;

import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import dev.skep.testbed.measurement.MeasurementLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Measures how long it takes to read a typical stack file, including parsing, interpolation,
 * validation, normalization and conversion. Results are relative to parsing the same YAML into maps
 * and lists, which is an unavoidable cost.
 */
public final class ManifestBenchmark {
  private static final int SERVICES = 8;
  private static final int WARM_UPS = 500;
  private static final int RUNS = 201;

  private static final String SERVICE =
      """
        web%1$d:
          image: registry.example/shop/web%1$d:${TAG:-1.0}
          command: serve --port 8080 --log json
          environment:
            DATABASE_URL: postgres://db/shop
            LOG_LEVEL: ${LEVEL:-info}
            FEATURE_A: "on"
          ports:
            - "80%1$d0:8080"
          volumes:
            - data%1$d:/var/lib/shop
            - type: tmpfs
              target: /tmp
          networks: [front, back]
          healthcheck:
            test: ["CMD", "curl", "-f", "http://localhost:8080/health"]
            interval: 10s
            retries: 3
          deploy:
            replicas: 3
            update_config: {parallelism: 1, delay: 5s, order: start-first}
            placement:
              constraints: [node.labels.zone == a]
            resources:
              limits: {cpus: "0.5", memory: 256M}
      """;

  private ManifestBenchmark() {}

  @SuppressWarnings("ReturnValueIgnored") // Only the duration is measured.
  public static void main(String[] arguments) {
    String text = text();
    List<Source> sources = List.of(new Source("stack.yml", text));
    Inputs inputs = new Inputs(Map.of("TAG", "2.1"), Map.of());
    Duration parsing = MedianTimer.median(WARM_UPS, RUNS, () -> parse(text));
    report(text, "YAML parsing", parsing, parsing);
    for (Dialect mode : List.of(Dialect.DOCKER_STACK, Dialect.COMPOSE_SPEC)) {
      ReadOptions options =
          new ReadOptions("shop", "/srv/shop", FeatureCheck.SKIPPED, mode, Set.of());
      Supplier<Object> read = () -> ManifestReader.read(sources, inputs, inputs, options);
      Supplier<Object> send = () -> ManifestReader.requests(sources, inputs, inputs, options);
      require(read.get() instanceof ReadResult.Accepted, "the stack file was rejected");
      require(send.get() instanceof NormalizeResult.Accepted, "the stack file was rejected");
      report(
          text,
          mode + " mode, read as a stack",
          MedianTimer.median(WARM_UPS, RUNS, read::get),
          parsing);
      report(
          text,
          mode + " mode, read as requests",
          MedianTimer.median(WARM_UPS, RUNS, send::get),
          parsing);
    }
  }

  private static void report(String text, String label, Duration time, Duration parsing) {
    MeasurementLog.cost(
        "manifests: " + label + " / YAML parsing", (double) time.toNanos() / parsing.toNanos());
    System.out.printf(
        "%d lines, %s: %.2f ms, %.1fx YAML parsing%n",
        text.lines().count(),
        label,
        time.toNanos() / 1e6,
        (double) time.toNanos() / parsing.toNanos());
  }

  private static Object parse(String text) {
    return new Load(LoadSettings.builder().build()).loadFromString(text);
  }

  private static String text() {
    StringBuilder text = new StringBuilder("version: \"3.8\"\nservices:\n");
    StringBuilder volumes = new StringBuilder("volumes:\n");
    for (int i = 1; i <= SERVICES; i++) {
      text.append(SERVICE.formatted(i).indent(2));
      volumes.append("  data").append(i).append(": {}\n");
    }
    return text.append(volumes).append("networks: {front: {}, back: {}}\n").toString();
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}
