package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * A collection of stack files and the results that the Docker CLI produced for them.
 *
 * @param size the number of files that the collection must contain
 */
public record ComposeOracle(Path directory, int size) {
  /** The probes in this repository. Each one tests a single rule. */
  public static final ComposeOracle PROBES =
      new ComposeOracle(Path.of("src", "test", "data", "compose-probes"), 266);

  private static final String STACK = "s";

  /** Returns the third-party stack files. Tests that use them must have the tag {@code corpus}. */
  public static ComposeOracle thirdParty() {
    return new ComposeOracle(corpus("real"), 278);
  }

  /** Returns a subdirectory of the optional corpus, and fails if it does not exist. */
  public static Path corpus(String name) {
    Path directory = Path.of(System.getProperty("skep.corpus", ""), name);
    assertThat(directory).as("set -Dskep.corpus to the corpus directory").isDirectory();
    return directory;
  }

  /**
   * A stack file and its recorded results.
   *
   * @param configAcceptedWithoutEnv whether {@code stack config} accepts the file with an empty
   *     environment
   * @param configAccepted whether {@code stack config} accepts the file
   * @param accepted whether the Docker CLI deploys the file
   * @param error the Docker CLI's error message if it rejects the file
   * @param normalized the output of {@code stack config}
   * @param specs the specs that the Docker CLI sends to the engine if it deploys the file
   */
  public record Case(
      String name,
      Source source,
      Inputs inputs,
      String directory,
      boolean configAcceptedWithoutEnv,
      boolean configAccepted,
      boolean accepted,
      String error,
      Optional<String> normalized,
      Optional<Map<String, Object>> specs) {
    ReadOptions strictOptions() {
      return new ReadOptions(
          STACK, directory, FeatureCheck.SKIPPED, Dialect.DOCKER_STACK, Set.of());
    }

    /**
     * Returns inputs that simulate an empty environment: only {@code HOME} is set, and no files
     * exist.
     */
    Inputs emptyEnvInputs() {
      return new Inputs(Map.of("HOME", "/root"), Map.of());
    }
  }

  /** Returns all files of the collection, and fails if any are missing. */
  public List<Case> cases() {
    List<Case> cases = new ArrayList<>();
    try {
      List<String> lines = Files.readAllLines(directory.resolve("verdicts.tsv"));
      for (String line : lines.subList(1, lines.size())) {
        cases.add(read(directory, line.split("\t", -1)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    assertThat(cases.size()).as("cases in %s", directory).isEqualTo(size);
    return cases;
  }

  private static Case read(Path root, String[] verdict) throws IOException {
    String name = verdict[0];
    String stem = name.replaceAll("\\.ya?ml$", "") + ".json";
    Map<String, Object> context = new HashMap<>();
    Path env = root.resolve("env").resolve(stem);
    if (!Files.exists(env)) {
      env = env.resolveSibling("default.json");
    }
    if (Files.exists(env)) {
      context.putAll(json(env));
    }
    Path specs = root.resolve("specs").resolve(stem);
    Path normalized = root.resolve("normalised").resolve(stem.replace(".json", ".yml"));
    String workdir = (String) context.getOrDefault("workdir", "/srv/a/b/c");
    return new Case(
        name,
        Source.decode(name, Files.readAllBytes(root.resolve("cases").resolve(name))),
        inputs(context, workdir),
        workdir,
        verdict[1].equals("ok"),
        verdict[3].equals("ok"),
        verdict[5].equals("ok"),
        verdict[4].isEmpty() ? verdict[6] : verdict[4],
        Files.exists(normalized) ? Optional.of(Files.readString(normalized)) : Optional.empty(),
        Files.exists(specs) ? Optional.of(json(specs)) : Optional.empty());
  }

  /** Returns the variables and stub files that the Docker CLI was run with. */
  private static Inputs inputs(Map<String, Object> context, String workdir) {
    Map<String, String> variables = new HashMap<>(Map.of("HOME", "/root"));
    if (context.get("env") instanceof Map<?, ?> recordedEnv) {
      recordedEnv.forEach((key, value) -> variables.put((String) key, String.valueOf(value)));
    }
    FileContext paths =
        new FileContext(workdir, name -> Optional.ofNullable(variables.get(name)), Inputs.none());
    Map<String, Bytes> files = new HashMap<>();
    if (context.get("stubs") instanceof List<?> stubs) {
      for (Object stub : stubs) {
        Map<?, ?> file = (Map<?, ?>) stub;
        boolean envFile = "env_file".equals(file.get("kind"));
        files.put(
            paths.absolute(String.valueOf(file.get("path"))),
            envFile ? Bytes.EMPTY : Bytes.utf8("stub\n"));
      }
    }
    return new Inputs(variables, files);
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> json(Path file) throws IOException {
    LoadSettings settings = LoadSettings.builder().setCodePointLimit(Integer.MAX_VALUE).build();
    return (Map<String, Object>)
        Objects.requireNonNull(new Load(settings).loadFromString(Files.readString(file)));
  }
}
