package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.api.intent.Problem;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The external variables and files that a manifest used. Reading the same text with these inputs
 * produces the same result on any machine, so a client sends only these inputs with the manifest,
 * not its whole environment.
 *
 * @param variables the variables that were referenced and set. A variable from a {@code .env} file
 *     has the key {@code DIRECTORY/NAME}. One from an included project's {@linkplain #envFile env
 *     file} has the key {@code include:KEY/NAME}, and {@code include:KEY/} marks the file as
 *     recorded.
 * @param files the contents of the files that were referenced and readable, keyed by absolute path
 */
public record Inputs(Map<String, String> variables, Map<String, Bytes> files)
    implements Environment, ReferencedFiles {
  public Inputs {
    variables = Map.copyOf(variables);
    files = Map.copyOf(files);
  }

  /** Returns inputs with no variables and no files. */
  public static Inputs none() {
    return new Inputs(Map.of(), Map.of());
  }

  /**
   * Returns whether a file was read but has no content here, like an included project's env file.
   */
  public boolean omitsContent(String path) {
    return files.containsKey(path) && files.get(path).length() == 0;
  }

  @Override
  public Environment envFile(String key, Supplier<Environment> parser) {
    return variables.containsKey(envFileKey(key, ""))
        ? name -> lookup(envFileKey(key, name))
        : parser.get();
  }

  static String envFileKey(String key, String name) {
    return "include:" + key + "/" + name;
  }

  @Override
  public Optional<String> lookup(String name) {
    return Optional.ofNullable(variables.get(name));
  }

  @Override
  public Environment dotEnv(String directory, Consumer<Problem> problems) {
    return name -> lookup(dotEnvKey(directory, name));
  }

  /** Returns the absolute paths of the {@code .env} files that provided variables, in order. */
  public List<String> dotEnvFiles() {
    return variables.keySet().stream()
        .filter(key -> key.startsWith("/"))
        .map(key -> UnixPath.parent(key) + "/.env")
        .distinct()
        .sorted()
        .toList();
  }

  static String dotEnvKey(String directory, String name) {
    return directory + "/" + name;
  }

  @Override
  public Bytes read(String path, int maxBytes) throws IOException {
    Bytes content = files.get(path);
    if (content == null) {
      throw new NoSuchFileException(path);
    }
    return content.length() <= maxBytes
        ? content
        : Bytes.of(Arrays.copyOf(content.toArray(), maxBytes));
  }
}
