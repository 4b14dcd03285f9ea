package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.api.intent.Problem;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the variables and files that manifests reference, so that another machine can process the
 * manifests with the same inputs.
 */
public final class InputRecorder implements Environment, ReferencedFiles {
  /** Maximum number of attempts to archive a path, each of which can compress several MiB. */
  static final int MAX_ARCHIVES = 1000;

  private final Environment environment;
  private final ReferencedFiles referenced;
  private final Map<String, String> variables = new HashMap<>();
  private final Map<String, Bytes> files = new HashMap<>();

  /** The archives by path and project, so that stacks which mount the same path share a copy. */
  private final Map<List<String>, Bytes> archives = new HashMap<>();

  private final Set<String> contentPaths = new HashSet<>();
  private int attempts;

  /** Whether an env file is being parsed, whose content and references are not recorded. */
  private boolean parsingEnvFile;

  /** Creates a recorder that delegates to the given environment and files. */
  public InputRecorder(Environment environment, ReferencedFiles referenced) {
    this.environment = environment;
    this.referenced = referenced;
  }

  @Override
  public Optional<String> lookup(String name) {
    return record(name, environment.lookup(name));
  }

  private Optional<String> record(String key, Optional<String> value) {
    if (!parsingEnvFile) {
      value.ifPresent(text -> variables.put(key, text));
    }
    return value;
  }

  @Override
  public Environment dotEnv(String directory, Consumer<Problem> problems) {
    Environment file = environment.dotEnv(directory, problems);
    return name -> record(Inputs.dotEnvKey(directory, name), file.lookup(name));
  }

  @Override
  public Environment envFile(String key, Supplier<Environment> parser) {
    variables.put(Inputs.envFileKey(key, ""), "");
    parsingEnvFile = true;
    try {
      Environment file = referenced.envFile(key, parser);
      return name -> record(Inputs.envFileKey(key, name), file.lookup(name));
    } finally {
      parsingEnvFile = false;
    }
  }

  @Override
  public String realPath(String path) {
    return referenced.realPath(path);
  }

  @Override
  public boolean isFile(String path) {
    return referenced.isFile(path);
  }

  @Override
  public void declareContent(String path) {
    contentPaths.add(UnixPath.clean(path));
    referenced.declareContent(path);
  }

  /** Returns the absolute paths that were declared as content since the previous call. */
  public Set<String> takeContentPaths() {
    Set<String> paths = Set.copyOf(contentPaths);
    contentPaths.clear();
    return paths;
  }

  @Override
  public Bytes read(String path, int maxBytes) throws IOException {
    Bytes content = referenced.read(path, maxBytes);
    // A file may be read twice with different size limits. The longer content satisfies both reads.
    files.merge(
        path, parsingEnvFile ? Bytes.EMPTY : content, (a, b) -> a.length() >= b.length() ? a : b);
    return content;
  }

  @Override
  public Bytes archive(String path, String project) throws IOException {
    List<String> key = List.of(path, project);
    @Nullable Bytes archive = archives.get(key);
    if (archive == null) {
      if (++attempts > MAX_ARCHIVES) {
        throw new IOException(
            "the manifests mount more than %s relative paths; apply them in smaller groups"
                .formatted(MAX_ARCHIVES));
      }
      Bytes read = referenced.archive(path, project);
      archive = files.computeIfAbsent(ARCHIVE_PREFIX + path, _ -> read);
      archives.put(key, archive);
    }
    return archive;
  }

  /** Returns the variables and files recorded so far. */
  public Inputs inputs() {
    return new Inputs(variables, files);
  }
}
