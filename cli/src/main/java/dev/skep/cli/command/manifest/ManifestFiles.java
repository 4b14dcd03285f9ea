package dev.skep.cli.command.manifest;

import dev.skep.api.intent.Problem;
import dev.skep.api.model.ApplySet;
import dev.skep.api.value.ControlCharacters;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.composespec.StackName;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.interpolate.DotEnv;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ComposeFiles;
import dev.skep.manifests.kinds.DamagedManifests;
import dev.skep.manifests.kinds.DefaultStackName;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that select the manifest files of a command and the name of the stack or apply set. */
public final class ManifestFiles {
  /**
   * Maximum number of bytes read from a file: the character limit of a manifest, at four UTF-8
   * bytes per character.
   */
  private static final int MAX_BYTES = 4 * Limits.MAX_CHARACTERS;

  private static final String STDIN = "-";

  @Option(
      names = {"-f", "--file", "-c", "--compose-file"},
      paramLabel = "FILE",
      arity = "1..*",
      description =
          "Manifest files or directories, or - for standard input (later Compose files override"
              + " earlier ones)")
  List<String> files = new ArrayList<>();

  @Option(
      names = {"-s", "--stack"},
      paramLabel = "NAME",
      description =
          "Stack name (default: the 'name' in the files, or the name of the first file's"
              + " directory)")
  private String stack = "";

  @Option(
      names = {"-R", "--recursive"},
      description = "Read directories recursively")
  private boolean recursive;

  @Option(
      names = "--set",
      paramLabel = "NAME",
      description =
          "Name of the apply set that tracks the resources of skep manifests (default: 'default')")
  private String set = "";

  @Option(
      names = "--env-file",
      paramLabel = "FILE",
      description =
          "Read interpolation variables from a file instead of .env (can be repeated). Environment"
              + " variables take precedence")
  private List<String> envFiles = new ArrayList<>();

  private @Nullable List<ManifestFile> cachedFiles;
  private @Nullable Environment cachedEnvironment;
  private boolean followsDockerCompose = true;
  private final Set<String> dotEnvFiles = new HashSet<>();

  /**
   * The loaded files of a stack.
   *
   * @param environment the variables for interpolation
   */
  public record LoadedStack(
      String stack, Path directory, List<Source> sources, Environment environment) {}

  /** Creates options for the files of {@code stack deploy}, which names the stack. */
  public static ManifestFiles ofStack(String stack, List<String> files) {
    ManifestFiles manifest = new ManifestFiles();
    manifest.stack = stack;
    manifest.files = files;
    manifest.useDialect(Dialect.STACK_DEPLOY);
    return manifest;
  }

  /** Selects the rules for variables: {@code docker stack} does not read {@code .env}. */
  public void useDialect(Dialect dialect) {
    followsDockerCompose = dialect.followsDockerCompose();
  }

  /**
   * Selects the dialect and, without {@code -f}, the files that {@code docker compose} reads in the
   * working directory. An apply set has no default, because pruning needs all of its files.
   *
   * @throws CliException if there are no such files
   */
  void useDefaults(Invocation invocation, Dialect dialect) {
    useDialect(dialect);
    if (!files.isEmpty() || recursive || !set.isEmpty()) {
      return;
    }
    Path directory = invocation.directory();
    if (followsDockerCompose) {
      files = listedFiles(variables(invocation, directory), directory);
      cachedEnvironment =
          environment(invocation).withWorkingDirectory(ClientPaths.toUnix(directory));
    }
    String origin = files.isEmpty() ? "" : " (from COMPOSE_FILE)";
    if (files.isEmpty()) {
      files = ComposeFiles.defaults(name -> Files.exists(directory.resolve(name)));
    }
    if (files.isEmpty()) {
      throw CliException.usage(
          "this directory has no compose.yaml or docker-compose.yml; specify a file or directory with -f");
    }
    invocation.printNotice(
        "note: using " + ControlCharacters.escape(String.join(", ", files)) + origin);
  }

  /** Returns the paths in {@code COMPOSE_FILE}, whose default separator depends on the platform. */
  static List<String> listedFiles(Environment variables, Path directory) {
    return ComposeFiles.listed(
        variables, directory.getFileSystem().getSeparator().equals("/") ? ":" : ";");
  }

  /** Returns the stack name that the user specified, or an empty string if there is none. */
  String stack() {
    return stack;
  }

  /** Returns the name of the apply set. */
  String set() {
    return set.isEmpty() ? ApplySet.DEFAULT_NAME : set;
  }

  /** Returns whether no files were specified. */
  public boolean isEmpty() {
    return files.isEmpty();
  }

  /** Returns whether the input is an apply set rather than the Compose files of a single stack. */
  public boolean isApplySet(Invocation invocation) {
    return recursive
        || !set.isEmpty()
        || collect(invocation).stream()
            .anyMatch(file -> !file.explicit() || ApplySetReader.isNative(file.text()));
  }

  /**
   * Reads the specified files and the manifests in the specified directories, without duplicates.
   *
   * @throws CliException if a file cannot be read or no files were specified
   */
  List<ManifestFile> collect(Invocation invocation) {
    if (files.isEmpty()) {
      throw CliException.usage(
          "no files specified: use -f with a file or directory, or -f - to read from standard"
              + " input");
    }
    if (cachedFiles == null) {
      List<ManifestFile> collected = new ArrayList<>();
      for (String file : files) {
        Path path = absolute(file, invocation);
        if (!file.equals(STDIN) && Files.isDirectory(path)) {
          collected.addAll(ManifestDirectory.read(file, path, recursive, environment(invocation)));
        } else {
          collected.add(manifest(file, read(file, invocation), path, true));
        }
      }
      // A file that is listed explicitly and also found in a directory is read once and treated as
      // explicit.
      Set<String> paths = new HashSet<>();
      collected.sort(Comparator.comparing(file -> !file.explicit()));
      collected.removeIf(file -> !file.name().equals(STDIN) && !paths.add(file.path()));
      cachedFiles = List.copyOf(collected);
    }
    return cachedFiles;
  }

  /** Returns the specified files and directories with their locations. */
  List<ApplyRequest.Source> sources(Invocation invocation) {
    return files.stream()
        .map(file -> absolute(file, invocation).normalize())
        .distinct()
        .map(path -> new ApplyRequest.Source(ClientPaths.toUnix(path), Checkouts.locationOf(path)))
        .toList();
  }

  /**
   * Returns the manifests that {@code -R} would add, the files that have other extensions, and the
   * files that were skipped as content.
   *
   * @param result the result of reading the manifests
   * @throws CliException if a subdirectory cannot be read
   */
  UnreadManifests unread(Invocation invocation, ReadResult result) {
    Set<String> referenced = result.inputs().files().keySet();
    SortedMap<Path, String> nested = new TreeMap<>();
    SortedMap<Path, String> others = new TreeMap<>();
    for (String file : files) {
      Path path = absolute(file, invocation);
      if (!file.equals(STDIN) && Files.isDirectory(path)) {
        others.putAll(ManifestDirectory.findOthers(file, path, recursive));
        if (!recursive) {
          nested.putAll(ManifestDirectory.find(file, path, true));
        }
      }
    }
    for (ManifestFile file : collect(invocation)) {
      Path path = ClientPaths.toLocal(file.path(), invocation.directory().getFileSystem());
      nested.remove(path);
      others.remove(path);
    }
    others.keySet().removeIf(path -> referenced.contains(ClientPaths.toUnix(path)));
    return new UnreadManifests(
        nested,
        others,
        DamagedManifests.skipped(collect(invocation), result),
        result.inputs(),
        environment(invocation));
  }

  /** Decodes a manifest that was either listed explicitly or found in a directory. */
  static ManifestFile manifest(String name, byte[] content, Path path, boolean explicit) {
    Source source = Source.decode(name.replace(path.getFileSystem().getSeparator(), "/"), content);
    return new ManifestFile(
        source.name(), source.text(), ClientPaths.toUnix(path.normalize()), explicit);
  }

  /**
   * Reads the files of a single stack.
   *
   * @param fallbackName the stack name to use if none can be derived; empty to fail in that case
   * @throws CliException if a file cannot be read or no valid stack name can be derived
   */
  public LoadedStack load(Invocation invocation, String fallbackName) {
    requireSingleStack(invocation, "-f");
    Environment environment = environment(invocation);
    List<Source> sources = collect(invocation).stream().map(ManifestFile::source).toList();
    Path directory = directory(invocation);
    // The reader reports the problems of .env together with those of the Compose files.
    String name =
        stack.isEmpty()
            ? nameOf(
                sources, directory, environment.forProject(ClientPaths.toUnix(directory), _ -> {}))
            : stack;
    Optional<String> problem = NameRules.validateObjectName(name);
    if (problem.isPresent() && (fallbackName.isEmpty() || !stack.isEmpty())) {
      variables(invocation, directory);
      throw CliException.usage("invalid stack: " + problem.get() + "; specify a name with --stack");
    }
    return new LoadedStack(
        problem.isPresent() ? fallbackName : name, directory, sources, environment);
  }

  /**
   * Fails if the input includes a directory or a file that is not a Compose file.
   *
   * @param flag the command's option for files, for the error message
   */
  public void requireSingleStack(Invocation invocation, String flag) {
    if (isApplySet(invocation)) {
      throw CliException.usage(
          "this command only reads the Compose files of a single stack; specify them with " + flag);
    }
  }

  /**
   * Returns the name of the stack that the files define.
   *
   * @throws CliException if no valid name can be derived, or the {@code .env} file is invalid
   */
  public String stackName(Invocation invocation) {
    variables(invocation, directory(invocation));
    return load(invocation, "").stack();
  }

  /**
   * Returns the variables of the project that a manifest belongs to, given its name in messages.
   *
   * @throws CliException if its {@code .env} file is invalid
   */
  Environment variablesOf(Invocation invocation, String name) {
    boolean merged =
        !isApplySet(invocation)
            || collect(invocation).stream()
                .anyMatch(file -> file.explicit() && file.name().equals(name));
    return variables(
        invocation,
        merged ? directory(invocation) : absolute(name, invocation).normalize().resolveSibling(""));
  }

  private Environment variables(Invocation invocation, Path directory) {
    return environment(invocation)
        .forProject(
            ClientPaths.toUnix(directory),
            problem -> {
              if (problem.severity() == Problem.Severity.ERROR) {
                throw CliException.failed(problem.toString());
              }
            });
  }

  private String nameOf(List<Source> sources, Path directory, Environment environment) {
    Environment variables =
        name ->
            environment
                .lookup(name)
                .filter(_ -> followsDockerCompose || !name.equals(StackName.VARIABLE));
    String stack =
        ManifestReader.findStackName(sources, variables)
            .orElseGet(() -> DefaultStackName.of(ClientPaths.toUnix(directory)));
    requireNameOfOverride(sources, variables, stack);
    return stack;
  }

  /** An override file sets a name to keep its settings away from the project's usual stack. */
  private static void requireNameOfOverride(
      List<Source> sources, Environment variables, String stack) {
    for (Source override :
        sources.subList(Math.min(1, sources.size()), sources.size()).reversed()) {
      Optional<String> declared = StackName.find(override, variables);
      if (declared.isPresent() && !declared.get().equals(stack)) {
        throw CliException.failed(
            "%s names the stack %s, but %s is %s; choose one with --stack"
                .formatted(override.name(), declared.get(), StackName.VARIABLE, stack));
      } else if (declared.isPresent()) {
        return;
      }
    }
  }

  /**
   * Returns the variables for interpolation. The process environment overrides env files, and later
   * files override earlier ones. Without env files, each project has those of its {@code .env}.
   */
  Environment environment(Invocation invocation) {
    if (cachedEnvironment == null) {
      List<String> named = envFiles(invocation);
      Environment variables = readVariables(invocation, named);
      String disable = invocation.environment().getOrDefault("COMPOSE_DISABLE_ENV_FILE", "");
      cachedEnvironment =
          followsDockerCompose && named.isEmpty() && !disable.matches("(?i)1|t|true")
              ? new DotEnvFiles(
                  variables,
                  ReferencedFiles.onDisk(invocation.directory().getFileSystem()),
                  path -> reportDotEnv(invocation, path))
              : variables;
    }
    return cachedEnvironment;
  }

  /** Prints the name of a {@code .env} file, given its absolute Unix path, unless it is known. */
  void reportDotEnv(Invocation invocation, String path) {
    Path file = ClientPaths.toLocal(path, invocation.directory().getFileSystem());
    Path directory = invocation.directory();
    String name = (file.startsWith(directory) ? directory.relativize(file) : file).toString();
    if (dotEnvFiles.add(name)) {
      invocation.printNotice("note: reading variables from " + ControlCharacters.escape(name));
    }
  }

  /** Returns the names of the files that have provided variables so far. */
  List<String> variableFiles(Invocation invocation) {
    return Stream.concat(envFiles(invocation).stream(), dotEnvFiles.stream().sorted())
        .map(name -> name.replace(invocation.directory().getFileSystem().getSeparator(), "/"))
        .distinct()
        .toList();
  }

  /** Returns the env files that replace {@code .env}. */
  private List<String> envFiles(Invocation invocation) {
    String listed = invocation.environment().getOrDefault("COMPOSE_ENV_FILES", "");
    return envFiles.isEmpty() && followsDockerCompose && !listed.isEmpty()
        ? List.of(listed.split(","))
        : envFiles;
  }

  private static Environment readVariables(Invocation invocation, List<String> envFiles) {
    Map<String, String> variables = new HashMap<>();
    for (String file : envFiles) {
      try {
        variables.putAll(
            DotEnv.parseVariables(
                Source.decode(file, read(file, invocation)).text(),
                name ->
                    Optional.ofNullable(invocation.environment().get(name))
                        .or(() -> Optional.ofNullable(variables.get(name))),
                warning -> invocation.err().println("warning: " + file + ", " + warning)));
      } catch (InvalidValueException e) {
        throw CliException.failed(file + ": " + e.problem());
      }
    }
    variables.putAll(invocation.environment());
    return Environment.of(variables);
  }

  /**
   * Returns the base directory for relative paths in a stack, which is the directory of the first
   * file.
   */
  Path directory(Invocation invocation) {
    String file = files.getFirst();
    Path directory = file.equals(STDIN) ? null : absolute(file, invocation).normalize().getParent();
    return directory == null ? invocation.directory() : directory;
  }

  private static Path absolute(String file, Invocation invocation) {
    return invocation.directory().resolve(file).toAbsolutePath();
  }

  private static byte[] read(String file, Invocation invocation) {
    if (!file.equals(STDIN)) {
      return readFile(file, absolute(file, invocation));
    }
    try {
      return readWithLimit(file, invocation.in());
    } catch (IOException e) {
      throw CliException.failed("open " + file + ": " + e.getMessage());
    }
  }

  /**
   * Reads the contents of a file.
   *
   * @param name the file name to use in error messages
   * @throws CliException if the file cannot be read
   */
  static byte[] readFile(String name, Path file) {
    try (var in = Files.newInputStream(file)) {
      return readWithLimit(name, in);
    } catch (NoSuchFileException e) {
      throw CliException.failed("open " + name + ": no such file or directory");
    } catch (IOException e) {
      throw CliException.failed("open " + name + ": " + e.getMessage());
    }
  }

  private static byte[] readWithLimit(String name, InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw CliException.failed(
          name
              + ":1:1: the file is larger than "
              + MAX_BYTES
              + " bytes; check that it is a stack file, and move large content into config files");
    }
    return bytes;
  }
}
