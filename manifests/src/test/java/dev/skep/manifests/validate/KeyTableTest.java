package dev.skep.manifests.validate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.support.KeyHandling;
import dev.skep.manifests.support.KeyHandling.Kind;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the key table in the documentation lists every key that the reader accepts, with the
 * correct support status.
 */
class KeyTableTest {
  private static final Path TABLE = Path.of("..", "docs", "reference", "compose.md");
  private static final Path COMPARED_PROJECTS =
      Path.of("../testing/e2e/src/test/data/compose-projects/keys");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");
  private static final Pattern ROW =
      Pattern.compile("\\| (`.*?`) \\| (supported|supported later|ignored|rejected) \\|.*");

  /** Keys that {@code UnsupportedFeatures} rejects. */
  private static final List<String> UNSUPPORTED_FEATURES =
      List.of(
          "services.*.credential_spec",
          "services.*.isolation",
          "services.*.networks.*.driver_opts",
          "networks.*.ipam.driver",
          "volumes.*.x-cluster-spec",
          "secrets.*.driver",
          "secrets.*.driver_opts");

  private static Map<String, String> documented() throws IOException {
    Map<String, String> statuses = new TreeMap<>();
    List<String> prefixes = List.of();
    boolean inTable = false;
    for (String line : Files.readAllLines(TABLE)) {
      if (line.startsWith("## ")) {
        inTable = line.equals("## Key reference");
      } else if (line.startsWith("### ")) {
        List<String> named = codeSpans(line).stream().map(code -> code + ".").toList();
        prefixes = named.isEmpty() ? List.of("") : named;
      } else if (inTable && line.startsWith("| `")) {
        Matcher row = ROW.matcher(line);
        assertThat(row.matches()).as(line).isTrue();
        for (String key : codeSpans(row.group(1))) {
          for (String prefix : prefixes) {
            assertThat(statuses.put(prefix + key, row.group(2))).as(prefix + key).isNull();
          }
        }
      }
    }
    return statuses;
  }

  private static List<String> codeSpans(String text) {
    List<String> codeSpans = new ArrayList<>();
    Matcher code = CODE.matcher(text);
    while (code.find()) {
      codeSpans.add(code.group(1));
    }
    return codeSpans;
  }

  /**
   * Returns a key's support status according to the code, or empty if a parent key determines the
   * status.
   */
  private static Optional<String> status(String path) {
    for (KeyHandling handling : KeyHandling.all()) {
      String handledPath = handling.path();
      if (path.equals(handledPath)) {
        return Optional.of(
            handling.kind() == Kind.PLANNED
                ? "supported later"
                : handling.kind().name().toLowerCase(Locale.ROOT));
      }
      if (path.startsWith(handledPath + ".")) {
        return Optional.empty();
      }
    }
    for (String key : UNSUPPORTED_FEATURES) {
      if (path.equals(key)) {
        return Optional.of("rejected");
      }
      if (path.startsWith(key + ".")) {
        return Optional.empty();
      }
    }
    return Optional.of("supported");
  }

  @Test
  void tableListsEveryKeyWithItsStatus() throws IOException {
    Map<String, String> documented = documented();
    Map<String, String> expected = new TreeMap<>();
    Set<String> paths = KeyPaths.all().keySet();
    for (String path : paths) {
      // The table lists only the keys in which a job differs from a service.
      if (path.startsWith("jobs.*.")
          && (paths.contains(path.replace("jobs.*.", "services.*."))
              || path.matches("jobs.*x-skep\\.(placement|resources).*"))) {
        continue;
      }
      status(path)
          .or(() -> Optional.ofNullable(documented.get(path)))
          .ifPresent(status -> expected.put(path, status));
    }
    // The network_mode key is supported for the engine's built-in modes.
    expected.put("services.*.network_mode", "supported");
    assertThat(documented).isEqualTo(expected);
  }

  /** Docker Compose ignores extensions, and rejects {@code cgroupns_mode} of stack files. */
  @Test
  void comparisonWithDockerComposeHasEveryAcceptedServiceKey() throws IOException {
    List<Tree> files = new ArrayList<>();
    try (Stream<Path> projects = Files.list(COMPARED_PROJECTS)) {
      for (Path project : projects.toList()) {
        String text = Files.readString(project.resolve("compose.yml"));
        files.add(new YamlReader(new Problems()).read(project.toString(), text).orElseThrow());
      }
    }
    Map<String, String> documented = documented();

    assertThat(KeyPaths.all().keySet())
        .filteredOn(path -> path.startsWith("services.") && !path.contains("x-skep"))
        .filteredOn(path -> !documented.getOrDefault(path, "rejected").equals("rejected"))
        .filteredOn(path -> !path.equals("services.*.cgroupns_mode"))
        .hasSizeGreaterThan(100)
        .filteredOn(path -> files.stream().noneMatch(file -> has(file, List.of(path.split("\\.")))))
        .as("keys without a case in %s", COMPARED_PROJECTS)
        .isEmpty();
  }

  private static boolean has(Tree tree, List<String> path) {
    if (path.isEmpty()) {
      return true;
    }
    List<String> rest = path.subList(1, path.size());
    return tree.items().stream().anyMatch(item -> has(item, path))
        || tree.fields().entrySet().stream()
            .filter(field -> List.of("*", field.getKey()).contains(path.getFirst()))
            .anyMatch(field -> has(field.getValue(), rest));
  }

  @Test
  void everyHandlingRuleRefersToExistingKey() {
    assertThat(KeyHandling.all())
        .allSatisfy(handling -> assertThat(KeyPaths.all()).containsKey(handling.path()));
  }
}
