package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.Problem;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.support.FeatureCheck;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that reading any input finishes in bounded time, reports problems with positions, and
 * never throws.
 */
class HostileInputTest {
  private static final int MUTATIONS = 600;

  /**
   * CPU time limit for reading one manifest. The largest input takes two seconds on a loaded
   * machine, whereas a quadratic algorithm would take minutes.
   */
  private static final Duration MAX_CPU_TIME = Duration.ofSeconds(20);

  /**
   * Wall-clock timeout that only catches hangs. It is generous because the normal run time depends
   * on the machine.
   */
  private static final int TIMEOUT_SECONDS = 600;

  private static final Path EXAMPLES = Path.of("..", "examples");

  private static final String STACK_FILE =
      """
      version: "3.13"
      x-a: &a {image: "${I:-x}", labels: [a=b]}
      services:
        one:
          <<: *a
          command: sh -c 'x y' # comment
          environment: {A: 1, B: "${B?}", C: null}
          env_file: [./e.env]
          ports: ["80-82:80-82/udp", {target: 80, mode: host}, 9]
          volumes: ["/a:/b:ro", vv:/c, {type: tmpfs, target: /d, tmpfs: {size: 9}}]
          tmpfs: "/e:size=1m"
          networks: {n: {aliases: [q]}}
          secrets: [s, {source: s, target: t, mode: 0440}]
          healthcheck: {test: "x", interval: 1m30s, retries: 3}
          ulimits: {nofile: {soft: 1, hard: 2}}
          extra_hosts: ["h:1.1.1.1"]
          stop_grace_period: 1.5h
          deploy:
            replicas: 3
            resources: {limits: {cpus: "0.5", memory: 1gb}}
            update_config: {parallelism: 2, order: start-first, max_failure_ratio: 0.1}
            placement: {constraints: ["node.labels.a == b"], preferences: [{spread: node.labels.a}]}
      networks: {n: {driver: overlay, ipam: {config: [{subnet: 10.0.0.0/24}]}}}
      volumes: {vv: {driver_opts: {size: 1}}}
      secrets: {s: {file: ./s}}
      """;

  private static final String COMPOSE_SPEC_FILE =
      """
      services:
        one: {image: x}
        two:
          extends: one
          profiles: !reset [p]
          depends_on: {one: {condition: service_healthy, required: "false"}}
          devices: [/dev/a, "/dev/b:/dev/c:r", {source: /dev/d, permissions: m}, "v/c=0"]
          gpus: [{driver: d, count: 2, capabilities: [gpu], options: {a: b}}]
          group_add: [5, mail]
          annotations: [a=b]
          env_file: [{path: e.env, required: false, format: raw}]
          label_file: l
          security_opt: ["seccomp=p.json", "seccomp:unconfined"]
          network_mode: !override host
          pids_limit: 5
          mem_limit: 1g
          scale: 2
          cpu_period: 50ms
          blkio_config: {weight: 20}
          platform: linux/amd64
          pull_policy: always
          hostname: "${A:-${B:+x}}"
          deploy: {resources: {reservations: {devices: [{capabilities: [gpu], device_ids: ["1"]}]}}}
      include: [{path: [i.yml], env_file: e.env}]
      name: s
      secrets: {e: {environment: B}}
      configs: {c: {content: "${B}"}}
      """;

  /**
   * Fragments with a special meaning in YAML or Compose, which are inserted at random positions.
   */
  private static final List<String> FRAGMENTS =
      List.of(
          "\t",
          "\n",
          " ",
          ":",
          ": ",
          "- ",
          "[",
          "]",
          "{",
          "}",
          "\"",
          "'",
          "&a ",
          "*a ",
          "!!str ",
          "!x ",
          "<<: ",
          "|",
          ">",
          "#",
          "%",
          "@",
          "`",
          "?",
          "? ",
          "---\n",
          "...\n",
          "$",
          "${",
          "$$",
          "\u0000",
          "\uFFFF",
          "\uFEFF",
          "\uD800",
          "null",
          "~",
          "-1",
          "1e999",
          "0x",
          "99999999999999999999",
          ".inf",
          ".nan",
          "true",
          "x".repeat(5_000),
          "/",
          "..",
          "=",
          ",");

  private static ReadResult read(String text) {
    return ManifestReader.read(
        List.of(new Source("f.yml", text)),
        Environment.of(Map.of("B", "b", "HOME", "/h")),
        (path, _) -> Bytes.utf8(path.endsWith(".yml") ? "services: {}\n" : "K=v\n"),
        new ReadOptions("s", "/w", FeatureCheck.SKIPPED));
  }

  /** Returns the CPU time of the current thread, which excludes other load on the machine. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private static void assertReadsSafely(String text) {
    long start = cpuNanos();
    ReadResult result = read(text);
    assertThat(Duration.ofNanos(cpuNanos() - start))
        .as(() -> text.substring(0, Math.min(text.length(), 60)))
        .isLessThan(MAX_CPU_TIME);
    if (result instanceof ReadResult.Rejected) {
      assertThat(result.problems())
          .anyMatch(problem -> problem.severity() == Problem.Severity.ERROR);
    }
    assertThat(result.problems())
        .allSatisfy(problem -> {
          assertThat(problem.line()).isPositive();
          assertThat(problem.column()).isPositive();
          assertThat(problem.message()).isNotBlank().doesNotContain("Exception", "null,");
        });
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void readsLongDependencyListWithinTimeLimit() {
    assertReadsSafely("services: {a: {image: x, depends_on: [" + repeatNumbered("s%d, ") + "]}}");
  }

  @Test
  void infiniteNumbersDoNotCauseExceptions() {
    for (String number : List.of("!!float .inf", "!!float .nan", "9".repeat(400))) {
      String text = "services: {a: {image: x, healthcheck: {retries: %s}}}".formatted(number);
      assertThat(
              ManifestReader.normalize(
                  List.of(new Source("f.yml", text)),
                  Inputs.none(),
                  Inputs.none(),
                  ReadOptions.of("s", "/w")))
          .as(number)
          .isInstanceOf(NormalizeResult.Rejected.class);
    }
  }

  private static List<String> seeds() throws IOException {
    List<String> seeds = new ArrayList<>(List.of(STACK_FILE, COMPOSE_SPEC_FILE, COMPOSE_SPEC_FILE));
    try (Stream<Path> files = Files.walk(EXAMPLES)) {
      for (Path file : files.filter(path -> path.toString().endsWith(".yml")).sorted().toList()) {
        seeds.add(Files.readString(file));
      }
    }
    return seeds;
  }

  @Test
  void acceptsUnmodifiedSeedFiles() {
    assertThat(read(STACK_FILE).problems()).isEmpty();
    assertThat(TestManifests.errors(read(COMPOSE_SPEC_FILE))).isEmpty();
  }

  /**
   * Replaces values with values of other types. The result is still valid YAML, so it can reach the
   * stages after validation.
   */
  @Test
  @Timeout(TIMEOUT_SECONDS)
  void handlesAnyValueTypeAtEveryPosition() {
    String[] values = {
      "x", "5", "true", "null", "[]", "{}", "[x]", "{x: y}", "[{}]", "\"\"", "-1", "1e9"
    };
    Matcher value = Pattern.compile("(?<=[:\\[,] )[^ ,{}\\[\\]]+").matcher(COMPOSE_SPEC_FILE);
    while (value.find()) {
      for (String other : values) {
        assertReadsSafely(
            COMPOSE_SPEC_FILE.substring(0, value.start())
                + other
                + COMPOSE_SPEC_FILE.substring(value.end()));
      }
    }
    Matcher collection = Pattern.compile("(?m)(?<=: )[\\[{].*$").matcher(COMPOSE_SPEC_FILE);
    while (collection.find()) {
      for (String other : values) {
        assertReadsSafely(
            COMPOSE_SPEC_FILE.substring(0, collection.start())
                + other
                + COMPOSE_SPEC_FILE.substring(collection.end()));
      }
    }
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void handlesRandomlyMutatedFiles() throws IOException {
    Random random = new Random(20_260_729);
    List<String> seeds = seeds();
    for (int i = 0; i < MUTATIONS; i++) {
      String text = seeds.get(random.nextInt(seeds.size()));
      for (int changes = random.nextInt(4); changes >= 0; changes--) {
        text = mutate(text, random);
      }
      assertReadsSafely(text);
    }
  }

  private static String mutate(String text, Random random) {
    int at = random.nextInt(text.length() + 1);
    int to = Math.min(text.length(), at + random.nextInt(40));
    return switch (random.nextInt(5)) {
      case 0 ->
          text.substring(0, at)
              + FRAGMENTS.get(random.nextInt(FRAGMENTS.size()))
              + text.substring(at);
      case 1 -> text.substring(0, at) + text.substring(to);
      case 2 ->
          text.substring(0, at)
              + text.substring(at, to).repeat(1 + random.nextInt(3))
              + text.substring(at);
      case 3 ->
          text.substring(0, at)
              + FRAGMENTS.get(random.nextInt(FRAGMENTS.size()))
              + text.substring(to);
      default -> swapLines(text, random);
    };
  }

  private static String swapLines(String text, Random random) {
    List<String> lines = new ArrayList<>(text.lines().toList());
    if (lines.isEmpty()) {
      return text;
    }
    String line = lines.remove(random.nextInt(lines.size()));
    lines.add(random.nextInt(lines.size() + 1), line);
    return String.join("\n", lines);
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void handlesTruncatedFiles() {
    for (int end = 0; end < STACK_FILE.length(); end += 7) {
      assertReadsSafely(STACK_FILE.substring(0, end));
    }
    for (int end = 0; end < COMPOSE_SPEC_FILE.length(); end += 7) {
      assertReadsSafely(COMPOSE_SPEC_FILE.substring(0, end));
    }
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void reportsSingleProblemForBinaryInput() {
    Random random = new Random(7);
    for (int i = 0; i < 50; i++) {
      byte[] bytes = new byte[random.nextInt(4_000) + 8];
      random.nextBytes(bytes);
      ReadResult result = read(Source.decode("f.yml", bytes).text());
      assertThat(result.problems()).hasSize(1);
    }
    byte[] elf = {0x7F, 'E', 'L', 'F', 2, 1, 1, 0};
    assertThat(read(Source.decode("f.yml", elf).text()).problems()).hasSize(1);
    assertThat(read(new String(elf, StandardCharsets.UTF_8)).problems()).hasSize(1);
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void readsHugeCollectionsAndValuesWithinTimeLimit() {
    StringBuilder services = new StringBuilder("services:\n");
    for (int i = 0; i < 5_000; i++) {
      services.append("  s").append(i).append(": {image: x, ports: [1-65535], environment: [A]}\n");
    }
    assertReadsSafely(services.toString());
    assertReadsSafely(
        "services: {a: {image: x, environment: {" + repeatNumbered("K%d: v, ") + "}}}");
    assertReadsSafely("services: {a: {image: x, labels: [" + repeatNumbered("k%d=v, ") + "]}}");
    assertReadsSafely("services: {a: {image: x, volumes: [" + repeatNumbered("vol:/%d, ") + "]}}");
    assertReadsSafely("services: {a: {image: x, dns: [" + repeatNumbered("d%d, ") + "]}}");
    assertReadsSafely(
        "x-a: {"
            + repeatNumbered("x-%d: v, ")
            + "}\nservices: {"
            + repeatNumbered("a%d: {}, ")
            + "}");
    assertReadsSafely("services: {a: {" + repeatNumbered("k%d: 1, ") + "}}");
    assertReadsSafely("services: {a: {command: '" + "\\\" ".repeat(100_000) + "'}}");
    assertReadsSafely("services: {a: {image: '" + "a-".repeat(200_000) + "'}}");
    assertReadsSafely("services: {a: {hostname: '" + "${A:-".repeat(100_000) + "'}}");
    assertReadsSafely("services: {a: {stop_grace_period: '" + "1s".repeat(100_000) + "'}}");
    assertReadsSafely(
        "services: {a: {deploy: {resources: {limits: {memory: '" + "1".repeat(300_000) + "'}}}}}");
    assertReadsSafely("services: {a: {deploy: {replicas: " + "1".repeat(300_000) + "}}}");
    assertReadsSafely("services: {a: {oom_score_adj: 1e999999999, ulimits: {a: 1e999}}}");
    assertReadsSafely("services: {a: {image: x, healthcheck: {retries: 1e99}}}");
  }

  @Test
  @Tag("slow")
  @Timeout(TIMEOUT_SECONDS)
  void readsTenThousandServicesWithinTimeLimit() {
    StringBuilder text = new StringBuilder("services:\n");
    for (int i = 0; i < 10_000; i++) {
      text.append(
          """
            s%1$d:
              image: registry.example/team/app-%1$d:1.%1$d
              environment: {A: "1", B: "${B}", URL: "http://s%1$d.example.test/path"}
              labels: [team=blue, "n=%1$d"]
              ports: [{target: 80, mode: host}]
              networks: {n: {aliases: [alias-%1$d]}}
              volumes: ["data:/data", {type: tmpfs, target: /scratch}]
              healthcheck: {test: [CMD, "true"], interval: 10s}
              depends_on: [s0]
              deploy:
                replicas: 2
                resources: {limits: {cpus: "0.5", memory: 64m}}
                placement: {constraints: ["node.labels.a == b"]}
          """
              .formatted(i)
              .replace("depends_on: [s0]", i == 0 ? "tty: true" : "depends_on: [s0]"));
    }
    text.append("networks: {n: {}}\nvolumes: {data: {}}\n");
    long start = cpuNanos();
    ReadResult result = read(text.toString());
    long millis = Duration.ofNanos(cpuNanos() - start).toMillis();
    System.out.printf("read %,d characters with 10,000 services in %d ms%n", text.length(), millis);
    assertThat(TestManifests.stack(result).services()).hasSize(10_000);
    assertThat(millis).isLessThan(MAX_CPU_TIME.toMillis());
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void rejectsHugeValuesInNativeDocumentsWithinTimeLimit() {
    List<String> sameHashCode = List.of("");
    for (int i = 0; i < 16; i++) {
      sameHashCode = sameHashCode.stream().flatMap(s -> Stream.of(s + "Aa", s + "BB")).toList();
    }
    assertRejectsSpec("Notification", "{url: 'http://a', names: " + sameHashCode + "}");
    assertRejectsSpec("Notification", "{url: 'http://" + "a".repeat(1_000_000) + " '}");
    assertRejectsSpec("Node", "{" + repeatNumbered("k%d: 1, ") + "}");
    assertRejectsSpec("Node", "{" + repeatNumbered("k%d: 1, ", 120_000) + "}");
    assertRejectsSpec("Cluster", "{heartbeatPeriod: " + "1s".repeat(100_000) + "}");
    assertRejectsSpec("Cluster", "{heartbeatPeriod: '" + "1".repeat(300_000) + "'}");
    for (String number : List.of(".inf", "-.inf", ".nan", "1e99", "9223372036854775808")) {
      assertRejectsSpec("Cluster", "{missedHeartbeats: " + number + "}");
      assertRejectsSpec("Notification", "{url: 'http://a', kinds: [%1$s, %1$s]}".formatted(number));
    }
  }

  private static void assertRejectsSpec(String kind, String spec) {
    String text =
        "apiVersion: skep.dev/v1\nkind: %s\nmetadata: {name: default}\nspec: %s"
            .formatted(kind, spec);
    long start = cpuNanos();
    ReadResult result =
        ApplySetReader.read(
            List.of(new ManifestFile("f.yml", text, "/w/f.yml", true)),
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(Duration.ofNanos(cpuNanos() - start)).isLessThan(MAX_CPU_TIME);
    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
    assertThat(result.problems())
        .hasSizeLessThan(200)
        .allMatch(problem -> problem.line() > 0 && problem.message().length() < 300);
  }

  private static String repeatNumbered(String item) {
    return repeatNumbered(item, 30_000);
  }

  private static String repeatNumbered(String item, int times) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < times; i++) {
      text.append(item.formatted(i));
    }
    return text.toString();
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void mergesManyLargeFilesWithinTimeLimit() {
    List<Source> sources = new ArrayList<>();
    for (int i = 0; i < ManifestReader.MAX_SOURCES; i++) {
      String extra = "a" + i + ": {image: x, labels: {l" + i + ": v}}";
      sources.add(
          new Source(
              "f" + i,
              "services: {all: {image: x, environment: {"
                  + repeatNumbered("K%d: v, ", 900)
                  + "}}, "
                  + extra
                  + "}"));
    }
    long start = cpuNanos();
    ReadResult result =
        ManifestReader.read(
            sources,
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("s", "/w", FeatureCheck.SKIPPED));
    assertThat(TestManifests.stack(result).services()).hasSize(ManifestReader.MAX_SOURCES + 1);
    assertThat(Duration.ofNanos(cpuNanos() - start)).isLessThan(MAX_CPU_TIME);
  }
}
