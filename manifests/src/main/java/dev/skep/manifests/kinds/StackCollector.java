package dev.skep.manifests.kinds;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.Problem;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.composespec.StackName;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.InputFile;
import dev.skep.manifests.input.InputRecorder;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the stacks of an apply set. Stacks come from Stack documents, from explicitly specified
 * Compose files, which are merged into one stack, from the files that a {@code COMPOSE_FILE} lists,
 * and from Compose files found in directories, each of which is a separate stack. A file that
 * another manifest references is not treated as a manifest itself.
 */
final class StackCollector {

  /** Top-level keys that identify a Compose file. A document must have at least one of them. */
  private static final Set<String> SECTIONS =
      Set.of("services", "jobs", "networks", "volumes", "secrets", "configs", "version", "include");

  static final String IGNORE_HINT = "; if the file is not a manifest, list it in .skepignore";

  private final ReadOptions options;
  private final ContentFiles content;
  private final ReadScope scope;
  private final InputRecorder recorder;
  private final Problems problems;
  private final DefinitionRegistry registry;
  private final List<ComposeDocument> compose = new ArrayList<>();
  private final List<Source> included = new ArrayList<>();
  private final Set<String> includedPaths = new HashSet<>();
  private final Set<ManifestFile> unlisted = new HashSet<>();
  private final SharedDirectoryCheck sharedDirectories = new SharedDirectoryCheck();
  private final List<DesiredStack> stacks = new ArrayList<>();
  private final Map<String, Entry> services = new HashMap<>();
  private final Map<String, Position> definitions = new HashMap<>();

  /**
   * Registers a resource definition. Returns false if a resource of the same kind and name is
   * already defined.
   */
  @FunctionalInterface
  interface DefinitionRegistry {
    boolean register(ManifestKind kind, String name, Position at);
  }

  private record ComposeDocument(ManifestFile file, Mapping document, boolean onlyDocument) {
    boolean isCompose() {
      return document.entries().keySet().stream().anyMatch(SECTIONS::contains);
    }

    Source source() {
      return file.source();
    }

    /**
     * Returns the parsed document if the file has others, which prevents parsing its text again.
     */
    InputFile input() {
      return onlyDocument ? source() : new InputFile.Parsed(document);
    }
  }

  /**
   * A YAML document that is not a manifest. It is reported as an error unless a manifest references
   * the file that contains it.
   */
  private record UnrecognizedDocument(ManifestFile file, Position at, String problem) {}

  private final List<UnrecognizedDocument> unrecognized = new ArrayList<>();

  StackCollector(
      ReadOptions options,
      ReadScope scope,
      InputRecorder recorder,
      ContentFiles content,
      Problems problems,
      DefinitionRegistry registry) {
    this.content = content;
    this.options = options;
    this.scope = scope;
    this.recorder = recorder;
    this.problems = problems;
    this.registry = registry;
  }

  /**
   * Adds a document that is not a native skep document.
   *
   * @param onlyDocument whether this is the only document in its file
   */
  void addCompose(ManifestFile file, Mapping document, boolean onlyDocument) {
    if (compose.stream().anyMatch(other -> other.file().equals(file))) {
      problems.error(
          document.position(),
          "a file can contain only one Compose document; move this one to a separate file or into"
              + " the 'spec' of a Stack");
    } else {
      compose.add(new ComposeDocument(file, document, onlyDocument));
    }
  }

  /** Returns the files that Stack documents reference. */
  List<Source> included() {
    return included;
  }

  /**
   * Returns the definition of each service in the files, keyed by the service's name in the
   * cluster.
   */
  Map<String, Entry> services() {
    return services;
  }

  /** Returns the positions of the objects that the stacks declare. */
  Map<String, Position> definitions() {
    return definitions;
  }

  /** Returns the stacks that were read. */
  List<DesiredStack> read() {
    return stacks;
  }

  /** Returns a Stack document without its Compose content, which the manifest reader validates. */
  static Mapping envelope(Mapping document) {
    return document.mapValue(
        "spec", spec -> spec instanceof Mapping ? Mapping.empty(spec.position()) : spec);
  }

  /** Reads a document of kind Stack. */
  void read(Document document) {
    Optional<String> nameError = NameRules.validateObjectName(document.name());
    if (nameError.isPresent()) {
      document.reject("invalid stack: " + nameError.get());
      return;
    }
    Optional<Tree> files = document.tree().get("file");
    if (scope == ReadScope.NAMES) {
      files.ifPresent(declared -> names(declared).forEach(name -> include(document, name)));
      stacks.add(emptyStack(document.name()));
    } else if (files.isPresent()) {
      readFiles(document, files.get());
    } else {
      readStack(
          document.file(),
          recorder,
          document.name(),
          document.file().directory(),
          List.of(new InputFile.Parsed(document.spec().mapping())));
    }
  }

  private static List<Tree> names(Tree declared) {
    return declared instanceof Sequence list ? list.items() : List.of(declared);
  }

  /**
   * Resolves the path of a file that a document references, and excludes that file from being read
   * as a separate stack.
   */
  private String include(Document document, Tree name) {
    String path = document.context().absolute(name.text());
    includedPaths.add(path);
    return path;
  }

  private static DesiredStack emptyStack(String name) {
    return new DesiredStack(name, "", List.of(), List.of(), List.of(), List.of());
  }

  private void readFiles(Document document, Tree declared) {
    ManifestFile file = document.file();
    List<Tree> names = names(declared);
    List<Source> sources = new ArrayList<>();
    String directory = file.directory();
    for (Tree name : names) {
      String text = name.text();
      String path = include(document, name);
      if (sources.isEmpty()) {
        directory = UnixPath.parent(path);
      }
      load("the file", path, displayName(file.name(), text, path), name.position())
          .ifPresent(sources::add);
    }
    if (sources.size() == names.size()) {
      included.addAll(sources);
      readStack(file, recorder, document.name(), directory, sources);
    }
  }

  /**
   * Returns the name to show for a referenced file. A relative path is prefixed with the directory
   * of the referencing file.
   */
  private static String displayName(String referrer, String declared, String path) {
    boolean relative =
        !declared.startsWith("/") && !declared.startsWith("~") && !declared.startsWith(":", 1);
    int slash = referrer.lastIndexOf('/');
    return relative ? referrer.substring(0, slash + 1) + declared : path;
  }

  private Optional<Source> load(String description, String path, String name, Position at) {
    try {
      Bytes bytes = recorder.read(description, path, Limits.MAX_BYTES);
      return Optional.of(Source.decode(name, bytes.toArray()));
    } catch (InvalidValueException e) {
      problems.error(at, e.problem());
      return Optional.empty();
    }
  }

  /** Returns a problem with the advice for a file that does not resemble a manifest. */
  static Problem withIgnoreHint(Problem problem) {
    return new Problem(
        problem.severity(),
        problem.file(),
        problem.line(),
        problem.column(),
        problem.message() + IGNORE_HINT);
  }

  /** Reads a stack, and records the files that it uses as content. */
  private ReadResult evaluate(
      ManifestFile origin,
      Environment variables,
      String name,
      String directory,
      List<? extends InputFile> files) {
    ReadResult reading =
        ManifestReader.read(files, variables, recorder, options.forStack(name, directory));
    content.add(origin, directory, recorder.takeContentPaths());
    if (reading instanceof ReadResult.Rejected && content.resemblesManifest(origin)) {
      // The content of an invalid stack is unknown. Errors about it would hide the real one.
      content.add(origin, directory, Set.of(directory));
    }
    return reading;
  }

  private void readStack(
      ManifestFile origin,
      Environment variables,
      String name,
      String directory,
      List<? extends InputFile> files) {
    ReadResult reading = evaluate(origin, variables, name, directory, files);
    if (reading instanceof ReadResult.Rejected
        && !content.resemblesManifest(origin)
        && !ContentFiles.hasServicesKey(origin)) {
      reading.problems().stream()
          .filter(problem -> problem.severity() == Problem.Severity.ERROR)
          .limit(1)
          .map(StackCollector::withIgnoreHint)
          .forEach(problems::report);
    }
    problems.addAll(reading.problems());
    if (reading instanceof ReadResult.Accepted accepted) {
      stacks.add(accepted.stack());
      sharedDirectories.add(accepted, directory, recorder, problems);
      services.putAll(accepted.services());
      accepted.definitions().forEach(definitions::putIfAbsent);
    }
  }

  /**
   * Reads the projects that set {@code COMPOSE_FILE}. Call this after the native documents have
   * been read: like {@code -f}, a Stack document that names one of the files takes precedence.
   */
  void readFileLists(List<ManifestFile> files) {
    Set<String> named = new HashSet<>(includedPaths);
    files.stream().filter(ManifestFile::explicit).map(ManifestFile::path).forEach(named::add);
    for (ManifestFile list : files.stream().filter(ManifestFile::isFileList).toList()) {
      FileContext context = new FileContext(list.directory(), recorder, recorder);
      Map<String, String> names = new LinkedHashMap<>();
      // The manifest reader reports that there are too many files.
      list.text()
          .lines()
          .limit(ManifestReader.MAX_SOURCES + 1)
          .forEach(line -> {
            String path = context.absoluteWithoutHome(line);
            names.put(path, displayName(list.name(), line, path));
          });
      if (!names.isEmpty() && Collections.disjoint(named, names.keySet())) {
        includedPaths.addAll(names.keySet());
        excludeUnlisted(list, names.keySet());
        readFileList(list, names);
      }
    }
  }

  /** Skips the project's other Compose files, such as the overrides for other environments. */
  private void excludeUnlisted(ManifestFile list, Set<String> listed) {
    Set<String> directories =
        Stream.concat(Stream.of(list.path()), listed.stream())
            .map(UnixPath::parent)
            .filter(directory -> UnixPath.isWithin(directory, list.directory()))
            .collect(Collectors.toSet());
    for (ComposeDocument other : compose) {
      ManifestFile file = other.file();
      if (other.isCompose()
          && directories.contains(file.directory())
          && !listed.contains(file.path())) {
        unlisted.add(file);
        content.exclude(list, file);
      }
    }
  }

  /** Reads one such project, given the display names of its files by path. */
  private void readFileList(ManifestFile list, Map<String, String> names) {
    Position at = Position.of(list.name());
    List<Source> sources = new ArrayList<>();
    names.forEach(
        (path, name) -> load("the COMPOSE_FILE entry", path, name, at).ifPresent(sources::add));
    if (sources.size() < names.size()) {
      return;
    }
    included.addAll(sources);
    String directory = UnixPath.parent(names.keySet().iterator().next());
    Environment variables = recorder.withWorkingDirectory(list.directory());
    define(list, variables, nameOf(sources, directory, variables, false), at, directory, sources);
  }

  /** Returns a warning if the user may expect a skipped file to be deployed as a stack. */
  Optional<String> findSkipWarning(ManifestFile file) {
    if (includedPaths.contains(file.path())
        || !ContentFiles.definesServices(file)
        || (unlisted.contains(file) && StackName.find(file.source(), Inputs.none()).isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(
        "this file is not deployed as a stack, because %s; name it in a Stack manifest, or list it in .skepignore"
            .formatted(
                unlisted.contains(file)
                    ? "COMPOSE_FILE omits it"
                    : "a manifest uses it as content"));
  }

  /** Reads the Compose files. Call this after all other documents have been read. */
  void readCompose() {
    List<ComposeDocument> explicitFiles =
        compose.stream().filter(candidate -> candidate.file().explicit()).toList();
    if (!explicitFiles.isEmpty()) {
      readCompose(
          options.stack().isEmpty() ? nameOf(explicitFiles) : options.stack(), explicitFiles);
    }
    List<ComposeDocument> found =
        compose.stream()
            .filter(candidate -> !candidate.file().explicit() && !shouldSkip(candidate))
            .toList();
    found.forEach(candidate -> readCompose(nameOf(List.of(candidate)), List.of(candidate)));
    Set<String> referenced = recorder.inputs().files().keySet();
    found.stream()
        .filter(candidate -> referenced.contains(candidate.file().path()))
        .filter(candidate -> candidate.document().get("name").isEmpty())
        .forEach(this::rejectBaseFile);
  }

  /**
   * Rejects a base file that would also be deployed. Skipping the file silently would prune a
   * running stack as soon as another stack extends it.
   */
  private void rejectBaseFile(ComposeDocument base) {
    problems.error(
        Position.of(base.file().name()),
        "another manifest uses this file, and it would also be deployed as a stack; list it in"
            + " .skepignore, or add a top-level 'name' to deploy it");
  }

  /**
   * Returns the stack name that the files declare, or else the name of the first file's directory.
   */
  private String nameOf(List<ComposeDocument> files) {
    ManifestFile first = files.getFirst().file();
    return nameOf(
        files.stream().map(ComposeDocument::source).toList(),
        first.directory(),
        recorder,
        first.explicit());
  }

  private String nameOf(
      List<Source> files, String directory, Environment environment, boolean explicit) {
    Environment dotEnv = environment.dotEnv(directory, problems::report);
    // A name in the user's shell must not rename the stacks of a directory, which could prune them.
    Environment variables =
        name ->
            (name.equals(StackName.VARIABLE) && !explicit ? dotEnv : environment.or(dotEnv))
                .lookup(name);
    return ManifestReader.findStackName(files, variables)
        .orElseGet(() -> DefaultStackName.of(directory));
  }

  private boolean shouldSkip(ComposeDocument candidate) {
    if (includedPaths.contains(candidate.file().path())) {
      return true;
    }
    boolean isCompose = candidate.isCompose();
    if (!isCompose) {
      addUnrecognized(
          candidate.file(),
          candidate.document().position(),
          "this file is not a manifest: it has neither 'apiVersion' nor 'services', and no manifest"
              + " references it; check the spelling of these keys, or list the file in .skepignore");
    }
    return !isCompose;
  }

  /**
   * Records a document that is not a manifest. It is checked later, when all referenced files are
   * known.
   */
  void addUnrecognized(ManifestFile file, Position at, String problem) {
    unrecognized.add(new UnrecognizedDocument(file, at, problem));
  }

  /**
   * Reports an error for each file that is neither a manifest nor referenced by one. Call this
   * after all manifests have been read.
   */
  void reportUnrecognized() {
    if (scope == ReadScope.NAMES) {
      return;
    }
    Set<String> referenced = recorder.inputs().files().keySet();
    unrecognized.stream()
        .filter(stray -> !referenced.contains(stray.file().path()))
        .forEach(stray -> problems.error(stray.at(), stray.problem()));
  }

  private void readCompose(String name, List<ComposeDocument> files) {
    ComposeDocument first = files.getFirst();
    define(
        first.file(),
        recorder,
        name,
        first.document().position(),
        first.file().directory(),
        files.stream().map(ComposeDocument::input).toList());
  }

  private void define(
      ManifestFile origin,
      Environment variables,
      String name,
      Position at,
      String directory,
      List<? extends InputFile> files) {
    boolean isNew = registry.register(ManifestKind.STACK, name, at);
    if (scope == ReadScope.NAMES) {
      stacks.add(emptyStack(name));
    } else if (isNew) {
      readStack(origin, variables, name, directory, files);
    } else {
      // The file that has taken the name may be content of this stack.
      evaluate(origin, variables, name, directory, files);
    }
  }
}
