package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.server.ops.encryption.AgeKey;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Applies files at each documented limit, and one step beyond it, from the CLI to the store. */
class DocumentedLimitsTest {
  private static final String MAIN = "main.yml";

  @TempDir private Path directory;

  /**
   * A limit and its input.
   *
   * @param error a part of the error for the next larger amount
   * @param files returns the files for an amount, by path. Paths that start with "main" are
   *     applied.
   */
  record Limit(String name, int amount, String error, IntFunction<Map<String, String>> files) {
    @Override
    public String toString() {
      return amount + " " + name;
    }
  }

  static Stream<Limit> files() {
    return Stream.of(
        limit("keys and values", 1_000_000, DocumentedLimitsTest::values),
        limit(
            "characters in a file",
            8_000_000,
            n -> (service("") + ("#".repeat(999) + "\n").repeat(8_001)).substring(0, n)),
        limit("levels of nesting", 50, n -> service("") + "x-a: " + "[".repeat(n) + "]".repeat(n)),
        new Limit(
            "files of a stack",
            50,
            "at most 50 files",
            n -> withFiles(service(""), n - 1, "main#.yml", service(""))),
        new Limit(
            "included files",
            100,
            "at most 100 files",
            n ->
                withFiles(
                    "include: " + list(n, "p#.yml"),
                    n,
                    "p#.yml",
                    "services: {s#: {image: a, deploy: {replicas: 0}}}")),
        new Limit(
            "bytes in a secret",
            511_999,
            "512000",
            n ->
                Map.of(
                    MAIN, service("secrets: [a]") + "secrets: {a: {file: a}}", "a", "x".repeat(n))),
        new Limit(
            "bytes in a config",
            1_023_999,
            "1024000",
            n ->
                Map.of(
                    MAIN, service("configs: [a]") + "configs: {a: {file: a}}", "a", "x".repeat(n))),
        new Limit(
            "entries of a mounted path",
            1_000,
            "1000 files",
            n -> withFiles(service("volumes: ['./a:/a:ro']"), n - 1, "a/#", "")),
        new Limit(
            "bytes in a mounted path",
            4 << 20,
            "4 MiB",
            n -> Map.of(MAIN, service("volumes: ['./a:/a:ro']"), "a", "x".repeat(n))),
        new Limit(
            "bytes in all mounted paths",
            8 << 20,
            "8 MiB",
            n ->
                Map.of(
                    MAIN,
                    service("volumes: " + list(3, "'./a#:/a#:ro'")),
                    "a1",
                    "x".repeat(3 << 20),
                    "a2",
                    "y".repeat(3 << 20),
                    "a3",
                    "z".repeat(n - (6 << 20)))),
        new Limit(
            "mounted paths",
            32,
            "at most 32",
            n -> withFiles(service("volumes: " + list(n, "'./a#:/a#:ro'")), n, "a#", "#")));
  }

  static Stream<Limit> services() {
    return Stream.of(
        limit(
            "ports in ranges",
            10_000,
            n -> service("ports: ['10001-%1$d:10001-%1$d']".formatted(10_000 + n))),
        limit("steps before a start", 16, n -> service("pre_start: " + list(n, "{command: a#}"))),
        limit(
            "routes",
            2_000,
            n -> service("x-skep: {routes: %s}".formatted(list(n, "'h#.internal:80'")))),
        limit("allowed addresses", 64, n -> route("allow: " + list(n, "10.1.0.#"))),
        limit("response headers", 16, n -> route("response_headers: " + map(n, "X-#: a"))),
        limit(
            "requests in a period",
            1_000_000,
            n -> route("rate_limit: {requests: %d}".formatted(n))),
        new Limit("users with a cost of 5", 6_400, "6400", n -> passwordFiles(n, 5)),
        new Limit("users with a cost of 10", 200, "200 hashes", n -> passwordFiles(n, 10)),
        new Limit(
            "users of a route",
            50,
            "50",
            n ->
                Map.of(
                    MAIN,
                    route("basic_auth: a") + "secrets: {a: {file: a}}",
                    "a",
                    join(n, "u#:$2y$05$" + "a".repeat(53), "\n"))));
  }

  static Stream<Limit> manifests() {
    return Stream.of(
        limit(
            "missed heartbeats",
            1_000,
            n -> document("Cluster", "default", "missedHeartbeats: " + n)),
        limit(
            "retained tasks", 1_000, n -> document("Cluster", "default", "taskHistoryLimit: " + n)),
        limit(
            "dashboard hosts",
            16,
            n ->
                document(
                    "Cluster",
                    "default",
                    "dashboard: {enabled: false, hosts: %s}".formatted(list(n, "h#.internal")))),
        limit(
            "characters in a policy's message",
            1_000,
            n -> document("Policy", "a", "schema: {type: object}, message: " + "x".repeat(n))),
        limit(
            "characters in a policy's schema",
            65_536,
            n -> document("Policy", "a", "message: a, schema: " + json(n))),
        limit("notified names", 1_000, n -> notification("names: " + list(n, "a#"))),
        limit("notified reasons", 1_000, n -> notification("reasons: " + list(n, "A#*"))),
        limit("characters in a notification", 16_384, n -> notification("body: " + json(n))),
        limit("backups", 100, n -> join(n, backup("b#", "volumes: [a]"), "")),
        limit(
            "recipients",
            20,
            n ->
                backup(
                    "b",
                    "cluster: {recipients: %s}"
                        .formatted(
                            Stream.generate(() -> AgeKey.generate().recipient())
                                .limit(n)
                                .toList()))),
        limit(
            "characters in knownHosts",
            16_384,
            n ->
                document(
                    "Backup",
                    "b",
                    "volumes: [a], repository: {url: 'sftp:u@127.0.0.1:/a', secrets: {password: key, sshKey: key}, knownHosts: %s}"
                        .formatted("x".repeat(n)))),
        limit("volumes of a backup", 200, n -> backup("b", "volumes: " + list(n, "v#"))),
        limit(
            "excluded patterns", 100, n -> backup("b", "volumes: [a], exclude: " + list(n, "p#"))),
        limit(
            "trusted proxies",
            64,
            n -> document("Ingress", "default", "trustedProxies: " + list(n, "10.1.0.#"))),
        limit(
            "TCP load balancers",
            64,
            n -> document("Ingress", "default", "proxyProtocol: " + list(n, "10.1.0.#"))),
        limit("DNS-01 hosts", 64, n -> dns(n, "")),
        limit("DNS-01 secrets", 16, n -> dns(1, "secrets: " + map(n, "RFC2136_A#: key"))),
        limit("DNS-01 variables", 32, n -> dns(1, "environment: " + map(n, "RFC2136_A#: a"))),
        limit("DNS-01 resolvers", 8, n -> dns(1, "resolvers: " + list(n, "127.0.0.#"))));
  }

  @ParameterizedTest
  @MethodSource({"files", "services", "manifests"})
  void acceptsTheLimitAndRejectsMore(Limit limit) throws IOException {
    try (CliFixture cli = new CliFixture(directory)) {
      cli.write("key", "x");
      cli.runOk("secret", "create", "key", "key");
      long before = cli.revision();

      CliResult beyond = apply(cli, "beyond", limit.files().apply(limit.amount() + 1));
      assertThat(beyond.code()).as("%s", limit).isNotZero();
      assertThat(beyond.err().replace(",", "")).contains(limit.error());
      assertThat(cli.revision()).isEqualTo(before);

      CliResult at = apply(cli, "at", limit.files().apply(limit.amount()));
      assertThat(at.code()).as("%s: %s", limit, at.err()).isZero();
      assertThat(cli.revision()).isGreaterThan(before);
    }
  }

  @Test
  void passwordLimitCountsOtherStacksAndSecretUpdates() throws IOException {
    try (CliFixture cli = new CliFixture(directory)) {
      assertThat(apply(cli, "at", passwordFiles(199, 10)).code()).isZero();
      cli.write("one", users("other", 1, 10));
      cli.write("two", users("other", 2, 10));
      cli.write("other.yml", route("basic_auth: a") + "secrets: {a: {external: true}}");
      cli.runOk("secret", "create", "a", "two");
      assertThat(cli.skep("apply", "-s", "other", "-f", "other.yml").err()).contains("200 hashes");

      cli.runOk("secret", "update", "-d", "a", "one");
      cli.runOk("apply", "-s", "other", "-f", "other.yml");
      assertThat(cli.skep("secret", "update", "-d", "a", "two").err()).contains("200 hashes");

      // A copy of a file that is in use adds nothing.
      cli.runOk("secret", "update", "-d", "a", "at/a1");
    }
  }

  @Test
  void clusterCanHave64AddressPools() {
    List<String> pools = IntStream.range(0, 65).mapToObj(i -> "10." + i + ".0.0/16").toList();

    assertThat(NetworkRules.checkPools(pools.subList(0, 64), 24)).isEmpty();
    assertThat(NetworkRules.checkPools(pools, 24)).singleElement().asString().contains("65");
  }

  /** Returns a stack whose routes have a total number of users, in different files. */
  private static Map<String, String> passwordFiles(int users, int cost) {
    int count = Math.ceilDiv(users, 50);
    String routes = list(count, "{host: h#.internal, port: 80, basic_auth: a#}");
    Map<String, String> files = new HashMap<>();
    files.put(
        MAIN,
        service("x-skep: {routes: " + routes + "}") + "secrets: " + map(count, "a#: {file: a#}"));
    for (int i = 0; i < count; i++) {
      files.put("a" + (i + 1), users("u" + i, Math.min(50, users - 50 * i), cost));
    }
    return files;
  }

  private static String users(String prefix, int count, int cost) {
    return join(count, "%s-#:$2y$%02d$%s".formatted(prefix, cost, "a".repeat(53)), "\n");
  }

  private CliResult apply(CliFixture cli, String project, Map<String, String> files)
      throws IOException {
    List<String> arguments = new ArrayList<>(List.of("apply"));
    if (!files.getOrDefault(MAIN, "").startsWith("---")) {
      arguments.addAll(List.of("-s", "shop"));
    }
    for (Map.Entry<String, String> file : files.entrySet()) {
      String path = project + "/" + file.getKey();
      Files.createDirectories(directory.resolve(path).resolveSibling(""));
      cli.write(path, file.getValue());
      if (file.getKey().startsWith("main")) {
        arguments.addAll(List.of("-f", path));
      }
    }
    return cli.skep(arguments.toArray(String[]::new));
  }

  private static Limit limit(String name, int amount, IntFunction<String> file) {
    return new Limit(name, amount, " " + amount, n -> Map.of(MAIN, file.apply(n)));
  }

  private static Map<String, String> withFiles(
      String main, int count, String path, String content) {
    Map<String, String> files = new HashMap<>(Map.of(MAIN, main));
    IntStream.rangeClosed(1, count)
        .forEach(i -> files.put(numbered(path, i), numbered(content, i)));
    return files;
  }

  private static String service(String keys) {
    return "services: {web: {image: 'web:1', %s}}\n".formatted(keys);
  }

  private static String route(String keys) {
    return service("x-skep: {routes: [{host: a.internal, port: 80, %s}]}".formatted(keys));
  }

  private static String document(String kind, String name, String spec) {
    return "---\napiVersion: skep.dev/v1\nkind: %s\nmetadata: {name: %s}\nspec: {%s}\n"
        .formatted(kind, name, spec);
  }

  private static String notification(String keys) {
    return document("Notification", "a", "url: 'https://127.0.0.1:1', " + keys);
  }

  private static String backup(String name, String keys) {
    return document(
        "Backup", name, "repository: {url: '/srv/backups', secrets: {password: key}}, " + keys);
  }

  private static String dns(int hosts, String keys) {
    return document(
        "Ingress",
        "default",
        "acme: {directory: 'https://127.0.0.1:1', dns: {provider: rfc2136, hosts: %s, %s}}"
            .formatted(list(hosts, "h#.example.com"), keys));
  }

  /** Returns a file that has a number of keys and values after its aliases are expanded. */
  private static String values(int count) {
    int rest = count - 1_012;
    return service("")
        + "x-a: &a %s\nx-b: %s\nx-c: %s\n"
            .formatted(list(999, "0"), list(rest / 1_000, "*a"), list(rest % 1_000, "0"));
  }

  private static String json(int length) {
    String start = "{\"title\":\"";
    return start + "x".repeat(length - start.length() - 2) + "\"}";
  }

  private static String list(int count, String item) {
    return "[" + join(count, item, ", ") + "]";
  }

  private static String map(int count, String entry) {
    return "{" + join(count, entry, ", ") + "}";
  }

  private static String join(int count, String item, String separator) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> numbered(item, i))
        .collect(Collectors.joining(separator));
  }

  private static String numbered(String template, int number) {
    return template.replace("#", String.valueOf(number));
  }
}
