package dev.skep.manifests.kinds;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.intent.DesiredObject;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.InputRecorder;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.KindValidator;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.schemas.Schemas;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads an apply set: files that together describe a cluster or part of one. A document with {@code
 * apiVersion} is a native skep document and is read without variable interpolation. A document
 * without it is a Compose file.
 */
public final class ApplySetReader {
  /** Maximum number of files in one apply set. This limits the cost of processing a request. */
  public static final int MAX_FILES = 500;

  /** Maximum number of YAML files in the directories of an apply set, including content. */
  public static final int MAX_CANDIDATES = 10_000;

  private static final String MERGE_HINT =
      "; to merge several Compose files into one stack, list them in COMPOSE_FILE in .env";
  private static final String VERSION_KEY = "apiVersion";

  private static final Pattern NATIVE =
      Pattern.compile(
          "(?m)^[\"']?" + VERSION_KEY + "[\"']?\\s*:|\\A\\s*\\{\\s*[\"']?" + VERSION_KEY);

  /** Matches the keys of which each manifest has at least one, also in JSON. */
  private static final Pattern MANIFEST_KEY =
      Pattern.compile("(?m)\\b(apiVersion|services|jobs)[\"']?\\s*:|^include\\s*:");

  private final List<ManifestFile> files;
  private final Problems problems = new Problems();
  private final InputRecorder recorder;
  private final StackCollector stacks;
  private final ContentFiles content;
  private final ObjectDocuments objectDocuments;
  private final Map<String, Position> definitions = new HashMap<>();

  /** The objects other than stacks, which {@link #stacks} collects. */
  private final List<DesiredObject> objects = new ArrayList<>();

  private ApplySetReader(
      List<ManifestFile> files,
      ContentFiles content,
      InputRecorder recorder,
      ReadOptions options,
      ReadScope scope) {
    this.content = content;
    this.files = files.stream().sorted(Comparator.comparing(file -> !file.explicit())).toList();
    this.recorder = recorder;
    stacks = new StackCollector(options, scope, recorder, content, problems, this::register);
    objectDocuments = new ObjectDocuments(scope);
  }

  /**
   * Reads the files of an apply set. Invalid input never causes an exception.
   *
   * @param files at least one file, in any order
   * @param environment the variables for Compose files and for the contents of secrets and configs
   * @param referenced provides the files that the manifests reference
   * @return the resources that the files define, or all problems that were found
   */
  public static ReadResult read(
      List<ManifestFile> files,
      Environment environment,
      ReferencedFiles referenced,
      ReadOptions options) {
    return read(files, environment, referenced, options, ReadScope.ALL);
  }

  /** Reads the files once to find out which are content, and then again without those. */
  private static ReadResult read(
      List<ManifestFile> files,
      Environment environment,
      ReferencedFiles referenced,
      ReadOptions options,
      ReadScope scope) {
    if (files.size() > MAX_CANDIDATES) {
      Problems problems = new Problems();
      problems.error(
          Position.NONE,
          "found more than %s YAML files; list the directories without manifests in .skepignore"
              .formatted(MAX_CANDIDATES));
      return new ReadResult.Rejected(problems.inSourceOrder(List.of()), Inputs.none(), List.of());
    }
    ContentFiles content = new ContentFiles(files);
    List<ManifestFile> likeliest =
        files.size() <= MAX_FILES
            ? files
            : files.stream()
                .sorted(
                    Comparator.comparing((ManifestFile file) -> !content.resemblesManifest(file))
                        .thenComparingInt(file -> file.path().length()))
                .limit(MAX_FILES)
                .toList();
    ApplySetReader first =
        new ApplySetReader(
            likeliest, content, new InputRecorder(environment, referenced), options, ReadScope.ALL);
    ReadResult result = first.read();
    Set<ManifestFile> skipped = content.find();
    if (skipped.isEmpty() && files.size() <= MAX_FILES && scope == ReadScope.ALL) {
      return result;
    }
    ApplySetReader second =
        new ApplySetReader(
            files.stream().filter(file -> !skipped.contains(file)).toList(),
            content,
            new InputRecorder(environment, referenced),
            options,
            scope);
    files.stream()
        .filter(skipped::contains)
        .forEach(file ->
            first
                .stacks
                .findSkipWarning(file)
                .ifPresent(warning -> second.problems.warning(Position.of(file.name()), warning)));
    return second.read();
  }

  /**
   * Reads only the names of the resources in an apply set, which is enough to delete them. The
   * resulting stacks are empty, and secrets and configs have no content. Referenced files therefore
   * do not have to exist, and only variables used in stack names must be set. Invalid input never
   * causes an exception.
   *
   * @param files at least one file, in any order
   * @param environment the variables for the names of Compose stacks
   * @param referenced provides the files from which to find out what the stacks use as content
   * @return the resources that the files define, or all problems that were found
   */
  public static ReadResult readNames(
      List<ManifestFile> files,
      Environment environment,
      ReferencedFiles referenced,
      ReadOptions options) {
    return read(files, environment, referenced, options, ReadScope.NAMES);
  }

  /** Reads only the names of the resources, and treats each of the files as a manifest. */
  public static ReadResult readNames(
      List<ManifestFile> files, Environment environment, ReadOptions options) {
    InputRecorder recorder = new InputRecorder(environment, Inputs.none());
    return new ApplySetReader(files, new ContentFiles(files), recorder, options, ReadScope.NAMES)
        .read();
  }

  /**
   * Returns the resources that a file of any type would define if it were read as a manifest, as in
   * {@link #readNames}, or empty if it is not a valid manifest.
   */
  public static Optional<DesiredObjects> probe(
      ManifestFile file, Environment environment, ReadOptions options) {
    return MANIFEST_KEY.matcher(file.text()).find()
            && readNames(List.of(file), environment, options)
                instanceof ReadResult.Accepted accepted
        ? Optional.of(accepted.state())
        : Optional.empty();
  }

  /**
   * Returns whether the text contains native skep documents, in which case it cannot be read as a
   * plain Compose file.
   */
  public static boolean isNative(String text) {
    return text.contains(VERSION_KEY) && NATIVE.matcher(text).find();
  }

  private ReadResult read() {
    if (files.size() > MAX_FILES) {
      problems.error(
          Position.of(files.getFirst().name()),
          "cannot apply more than " + MAX_FILES + " files at a time; apply them in smaller groups");
    } else {
      readAll();
    }
    List<Source> sources = new ArrayList<>(files.stream().map(ManifestFile::source).toList());
    sources.addAll(stacks.included());
    var sortedProblems = problems.inSourceOrder(sources.stream().map(Source::name).toList());
    return problems.hasErrors()
        ? new ReadResult.Rejected(sortedProblems, recorder.inputs(), sources)
        : new ReadResult.Accepted(
            state(),
            stacks.services(),
            allDefinitions(),
            sortedProblems,
            recorder.inputs(),
            sources);
  }

  private Map<String, Position> allDefinitions() {
    Map<String, Position> all = new HashMap<>(stacks.definitions());
    all.putAll(definitions);
    return all;
  }

  private DesiredObjects state() {
    return new DesiredObjects(
        Stream.concat(objects.stream(), stacks.read().stream())
            .sorted(Comparator.comparing(DesiredObject::name))
            .toList());
  }

  private void readAll() {
    Map<ManifestFile, List<Mapping>> parsed = parse();
    for (ManifestFile file : files) {
      if (!file.readError().isEmpty()) {
        problems.error(Position.of(file.name()), file.readError());
      }
      List<Mapping> documents = parsed.getOrDefault(file, List.of());
      documents.forEach(document -> dispatch(file, document, documents.size() == 1));
    }
    stacks.readFileLists(files);
    stacks.readCompose();
    stacks.reportUnrecognized();
    if (definitions.isEmpty() && !problems.hasErrors()) {
      problems.error(Position.of(files.getFirst().name()), "no manifests found");
    }
  }

  /** Parses large and unlikely files last, so that they cannot use up the shared size budget. */
  private Map<ManifestFile, List<Mapping>> parse() {
    Problems syntax = new Problems();
    YamlReader yaml = new YamlReader(syntax);
    Map<ManifestFile, List<Mapping>> parsed = new HashMap<>();
    files.stream()
        .filter(file -> !file.isFileList())
        .sorted(
            Comparator.comparing((ManifestFile file) -> !content.resemblesManifest(file))
                .thenComparingInt(file -> file.text().length()))
        .forEach(
            file -> parsed.put(file, yaml.readAll(file.name(), file.text()).orElse(List.of())));
    Set<String> unlikely =
        files.stream()
            .filter(file -> !content.resemblesManifest(file))
            .map(ManifestFile::name)
            .collect(Collectors.toSet());
    for (Problem problem : syntax.inSourceOrder(List.of())) {
      problems.report(
          unlikely.contains(problem.file()) ? StackCollector.withIgnoreHint(problem) : problem);
    }
    return parsed;
  }

  /**
   * Routes a document by type. Native documents are read immediately. Compose documents are
   * deferred until all references between files are known.
   */
  private void dispatch(ManifestFile file, Mapping document, boolean onlyDocument) {
    Optional<Tree> version = document.get("apiVersion");
    if (document.at("sops").at("mac").isPresent()) {
      stacks.addUnrecognized(
          file,
          document.positionOf("sops"),
          "this file is encrypted with SOPS, so it cannot be a manifest; keep the manifest"
              + " unencrypted, and refer to an encrypted file with the 'file' key of a secret"
              + (content.resemblesManifest(file) ? "" : StackCollector.IGNORE_HINT));
    } else if (version.isEmpty()) {
      stacks.addCompose(file, document, onlyDocument);
    } else if (!version.get().text().equals(Schemas.API_VERSION)) {
      stacks.addUnrecognized(
          file,
          version.get().position(),
          "skep documents must have apiVersion: "
              + Schemas.API_VERSION
              + (content.resemblesManifest(file) ? "" : StackCollector.IGNORE_HINT));
    } else {
      readNative(file, document);
    }
  }

  private void readNative(ManifestFile file, Mapping tree) {
    if (!(tree.at("kind") instanceof Scalar kindValue) || kindValue.isNull()) {
      problems.error(tree.position(), "the document is missing 'kind', for example 'kind: Stack'");
      return;
    }
    String name = kindValue.text();
    @Nullable ManifestKind kind = ManifestKind.byDocumentName(name).orElse(null);
    if (kind == null) {
      problems.error(kindValue.position(), "unknown kind '" + name + "'" + unknownKindHint(name));
      return;
    }
    Problems schemaProblems = new Problems();
    KindValidator.BUNDLED.validate(
        name, kind == ManifestKind.STACK ? StackCollector.envelope(tree) : tree, schemaProblems);
    problems.addAll(schemaProblems.inSourceOrder(List.of(file.name())));
    if (!schemaProblems.hasErrors()) {
      // Few documents use variables, so .env is read only on demand.
      Environment variables =
          variable -> recorder.forProject(file.directory(), problems::report).lookup(variable);
      FileContext context = new FileContext(file.directory(), variables, recorder);
      Document document = new Document(kind, file, new Fields(tree, problems), context);
      register(kind, document.name(), document.namePosition());
      convert(document).ifPresent(objects::add);
      content.add(file, file.directory(), recorder.takeContentPaths());
    }
  }

  /** Converts a document that matches the schema of its kind. Returns empty for a stack. */
  private Optional<DesiredObject> convert(Document document) {
    return switch (document.kind()) {
      case CLUSTER -> Optional.of(ClusterDocument.read(document));
      case NODE -> Optional.of(objectDocuments.node(document));
      case NETWORK -> Optional.of(objectDocuments.network(document));
      case SECRET, CONFIG -> Optional.of(objectDocuments.payload(document));
      case POLICY -> Optional.of(PolicyDocument.read(document));
      case NOTIFICATION -> Optional.of(NotificationDocument.read(document));
      case IDENTITYPROVIDER -> Optional.of(IdentityProviderDocument.read(document));
      case GITSOURCE -> Optional.of(GitSourceDocument.read(document));
      case BACKUP -> Optional.of(BackupDocument.read(document));
      case INGRESS -> Optional.of(IngressDocument.read(document));
      case FLOATINGADDRESS -> Optional.of(FloatingAddressDocument.read(document));
      case STACK -> {
        stacks.read(document);
        yield Optional.empty();
      }
    };
  }

  private static String unknownKindHint(String kind) {
    return switch (kind) {
      case "Deployment", "DaemonSet", "StatefulSet", "Service", "Pod", "Job", "CronJob" ->
          "; define services in a Stack";
      case "ConfigMap" -> "; use kind Config";
      case "Namespace" -> "; use a Stack to group related resources";
      default -> {
        Set<String> kinds =
            new TreeSet<>(ManifestKind.all().map(ManifestKind::documentName).toList());
        String hint = SpellingSuggester.suggestion(kind, kinds);
        yield hint.isEmpty() ? "; valid kinds are " + String.join(", ", kinds) : hint;
      }
    };
  }

  /**
   * Registers a resource and returns whether it is new. A duplicate is an error because it is
   * unclear which definition should apply.
   */
  private boolean register(ManifestKind kind, String name, Position at) {
    String key = ReadResult.Accepted.definitionKey(kind.displayName(), name);
    Position previous = definitions.putIfAbsent(key, at);
    if (previous != null) {
      problems.error(
          at,
          "%s '%s' is already defined in %s%s%s"
              .formatted(
                  kind.documentName(),
                  name,
                  previous.file(),
                  previous.line() > 0 ? ":" + previous.line() : "",
                  kind == ManifestKind.STACK ? MERGE_HINT : ""));
    }
    return previous == null;
  }
}
