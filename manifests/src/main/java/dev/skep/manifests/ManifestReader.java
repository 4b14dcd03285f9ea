package dev.skep.manifests;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.intent.UnsetValue;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.composespec.AwaitedServices;
import dev.skep.manifests.composespec.ComposeLoader;
import dev.skep.manifests.composespec.DerivedNames;
import dev.skep.manifests.composespec.JobSection;
import dev.skep.manifests.composespec.PreStartJobs;
import dev.skep.manifests.composespec.Profiles;
import dev.skep.manifests.composespec.ServiceAliases;
import dev.skep.manifests.composespec.StackDependencySection;
import dev.skep.manifests.composespec.StackName;
import dev.skep.manifests.convert.StackConverter;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.docker.StackRequests;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.InputFile;
import dev.skep.manifests.input.InputRecorder;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.normalize.BuildNormalizer;
import dev.skep.manifests.normalize.CanonicalForm;
import dev.skep.manifests.normalize.DuplicateItems;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.normalize.ProjectMounts;
import dev.skep.manifests.normalize.RequiredInputs;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.support.SupportCheck;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ComposeVersion;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads Compose files by running the pipeline stages in order: YAML parsing, variable
 * interpolation, validation, normalization, merging, conversion, and the check for unsupported
 * features.
 */
public final class ManifestReader {
  /** Maximum number of files in one stack. This limits the cost of processing a stack. */
  public static final int MAX_SOURCES = 50;

  private static final String NEWEST = "3." + ComposeVersion.LATEST_MINOR;

  private final List<InputFile> parts;
  private final ReadOptions options;
  private final InputRecorder recorder;
  private final InlineFiles files;
  private final Dialect dialect;
  private final Problems problems;

  /** The services of inactive profiles, by their keys in the file. */
  private final Map<String, Entry> disabledServices = new HashMap<>();

  private ManifestReader(
      List<? extends InputFile> parts,
      Environment environment,
      ReferencedFiles files,
      ReadOptions options) {
    this.parts = List.copyOf(parts);
    this.options = options;
    problems = new Problems(options.features() == FeatureCheck.ENABLED);
    recorder = new InputRecorder(environment, files);
    this.files = new InlineFiles(recorder);
    dialect = options.dialect();
  }

  /**
   * Reads the files of one stack. Invalid input never causes an exception.
   *
   * @param sources at least one file; later files override earlier ones
   * @param environment the variables to interpolate
   * @param files provides the files that the manifests reference
   * @param options the stack name, the base directory for relative paths, and the rules to apply
   * @return the stack, or all problems that were found
   */
  public static ReadResult read(
      List<? extends InputFile> sources,
      Environment environment,
      ReferencedFiles files,
      ReadOptions options) {
    return new ManifestReader(sources, environment, files, options).read();
  }

  /**
   * Merges the files of one stack into the canonical form that {@code docker stack config} prints.
   * In the default mode, dollar signs are escaped so that the output can be read again. In strict
   * mode they are not escaped, which matches Docker's output. Invalid input never causes an
   * exception.
   *
   * @param sources at least one file; later files override earlier ones
   * @param environment the variables to interpolate
   * @param files provides the files that the manifests reference
   * @param options only the dialect and the base directory for relative paths are used
   * @return the merged tree, or all problems that were found
   */
  public static NormalizeResult normalize(
      List<Source> sources, Environment environment, ReferencedFiles files, ReadOptions options) {
    return new ManifestReader(sources, environment, files, options).normalize();
  }

  private NormalizeResult normalize() {
    Optional<Mapping> file =
        merged()
            .map(this::withRelativeMounts)
            .map(files::restoreInlineContent)
            .map(this::toCanonicalForm)
            .map(JobSection::fromServices)
            .map(normal -> dialect.hasSpecInterpolation() ? Interpolation.escaped(normal) : normal);
    return result(file);
  }

  private NormalizeResult result(Optional<Mapping> file) {
    return file.isEmpty() || problems.hasErrors()
        ? new NormalizeResult.Rejected(sortedProblems())
        : new NormalizeResult.Accepted(file.get(), sortedProblems());
  }

  /**
   * Returns the API requests that {@code docker stack deploy} would send for the files of one
   * stack. Invalid input never causes an exception.
   *
   * @param sources at least one file; later files override earlier ones
   * @param environment the variables to interpolate
   * @param files provides the files that the manifests reference
   * @param options the stack name, the base directory for relative paths, and the dialect
   * @return a mapping of requests, or all problems that were found
   */
  public static NormalizeResult requests(
      List<Source> sources, Environment environment, ReferencedFiles files, ReadOptions options) {
    return new ManifestReader(sources, environment, files, options).requests();
  }

  private NormalizeResult requests() {
    Optional<Mapping> requests =
        merged()
            .map(file -> JobSection.expand(file, problems))
            .map(this::toCanonicalForm)
            .map(file ->
                StackRequests.of(
                        new Namespace(options.stack()), file, files, Dialect.DOCKER_STACK, problems)
                    .asMapping());
    return result(requests);
  }

  /**
   * Returns the canonical form of the merged file. In strict mode, merging has already produced
   * that form.
   */
  private Mapping toCanonicalForm(Mapping merged) {
    return dialect.mergesLikeDockerCli()
        ? merged
        : new CanonicalForm(dialect, problems).of(merged, NEWEST);
  }

  private Mapping withRelativeMounts(Mapping file) {
    Mapping withMode = ProjectMounts.withMode(file, options.relativeMounts());
    return dialect.followsDockerCompose()
        ? ProjectMounts.relativize(withMode, options.directory())
        : withMode;
  }

  private ReadResult read() {
    Optional<Mapping> declared = merged().map(this::withRelativeMounts);
    if (declared.isEmpty()) {
      return rejected();
    }
    Mapping withJobs =
        PreStartJobs.expand(JobSection.expand(declared.get(), problems), dialect, problems);
    Mapping named =
        dialect.convertsComposeForms()
            ? new DerivedNames(new Namespace(options.stack()), problems).apply(withJobs)
            : withJobs;
    Mapping file =
        dialect.followsDockerCompose()
            ? ProjectMounts.expand(
                ServiceAliases.expand(named, options.stack(), problems),
                options.stack(),
                options.directory(),
                files,
                problems)
            : named;
    if (dialect.followsDockerCompose()) {
      ProjectMounts.warnAboutClientPaths(file, recorder.inputs().variables(), problems);
    }
    DesiredStack stack = convert(declared.get(), file).withUnsetValues(unsetValues(declared.get()));
    SupportCheck.check(
        dialect.appliesAllKeys() ? StackDependencySection.remove(file) : file,
        stack,
        options.features(),
        dialect,
        problems);
    return problems.hasErrors()
        ? rejected()
        : new ReadResult.Accepted(
            DesiredObjects.of(stack),
            services(file),
            definitions(file),
            sortedProblems(),
            recorder.inputs(),
            sources());
  }

  private List<UnsetValue> unsetValues(Mapping declared) {
    Namespace namespace = new Namespace(options.stack());
    Mapping file = files.restoreInlineContent(JobSection.fromServices(declared));
    return problems
        .incomplete()
        .in(
            file,
            (section, key) ->
                switch (section) {
                  case "services", "jobs" -> namespace.serviceName(key, dialect);
                  case "secrets", "configs" ->
                      NameRules.toFileName(
                          namespace.nameOf(
                              key, new Fields(file, new Problems()).within(section).within(key)));
                  default -> "";
                });
  }

  private Map<String, Position> definitions(Mapping file) {
    Namespace namespace = new Namespace(options.stack());
    Map<String, Position> definitions = new HashMap<>();
    for (String kind : List.of("service", "network", "secret", "config")) {
      Fields section = new Fields(file, problems).within(kind + "s");
      section
          .mapping()
          .entries()
          .forEach((key, entry) ->
              definitions.put(
                  ReadResult.Accepted.definitionKey(
                      kind,
                      kind.equals("service")
                          ? namespace.serviceName(key, dialect)
                          : namespace.nameOf(key, section.within(key))),
                  entry.key()));
    }
    disabledServices.forEach((key, entry) ->
        definitions.put(
            ReadResult.Accepted.definitionKey(
                ReadResult.Accepted.DISABLED_SERVICE, namespace.serviceName(key, dialect)),
            entry.key()));
    return definitions;
  }

  private Map<String, Entry> services(Mapping file) {
    Namespace namespace = new Namespace(options.stack());
    Map<String, Entry> services = new HashMap<>();
    file.mappingOrEmpty("services")
        .entries()
        .forEach((name, service) -> services.put(namespace.serviceName(name, dialect), service));
    return services;
  }

  /**
   * Returns the value of {@code COMPOSE_PROJECT_NAME}, or else the stack name that the files
   * declare, if any. If several files declare a name, the last one wins.
   *
   * @param environment the variables to interpolate
   */
  public static Optional<String> findStackName(List<Source> sources, Environment environment) {
    return environment
        .lookup(StackName.VARIABLE)
        .filter(name -> !name.isEmpty())
        .or(() ->
            sources.reversed().stream()
                .flatMap(source -> StackName.find(source, environment).stream())
                .findFirst());
  }

  /** Returns the value of {@code x-context} in a file, or empty if it has none or is invalid. */
  public static Optional<String> findContext(Source source, Environment environment) {
    return StackName.findContext(source, environment);
  }

  private ReadResult rejected() {
    return new ReadResult.Rejected(sortedProblems(), recorder.inputs(), sources());
  }

  private List<Source> sources() {
    return parts.stream().filter(Source.class::isInstance).map(Source.class::cast).toList();
  }

  private List<Problem> sortedProblems() {
    return problems.inSourceOrder(parts.stream().map(InputFile::name).toList());
  }

  private void checkOptions() {
    Position start = Position.of(parts.getFirst().name());
    NameRules.validateObjectName(options.stack())
        .ifPresent(problem -> problems.error(start, "invalid stack: " + problem));
    if (parts.size() > MAX_SOURCES) {
      problems.error(start, "a stack can have at most " + MAX_SOURCES + " files");
    }
  }

  /** Merges all files into one tree in long syntax. Returns empty if any file is invalid. */
  private Optional<Mapping> merged() {
    checkOptions();
    if (problems.hasErrors()) {
      return Optional.empty();
    }
    Environment variables = variables();
    if (problems.hasErrors()) {
      return Optional.empty();
    }
    return new ComposeLoader(files, dialect, problems)
        .merge(parts, new FileContext(options.directory(), variables, files))
        .map(file -> dialect.isVersioned() ? file : selectServices(file, variables))
        .filter(_ -> !problems.hasErrors());
  }

  private Environment variables() {
    return dialect.followsDockerCompose()
        ? Environment.of(Map.of(StackName.VARIABLE, options.stack()))
            .or(recorder.forProject(options.directory(), problems::report))
        : recorder;
  }

  /** Returns the profiles of the options, or else those of {@code COMPOSE_PROFILES}. */
  private Set<String> profiles(Environment variables) {
    return options.profiles().isEmpty() && dialect.followsDockerCompose()
        ? variables.lookup("COMPOSE_PROFILES").stream()
            .flatMap(list -> Stream.of(list.split(",")))
            .map(String::strip)
            .collect(Collectors.toSet())
        : options.profiles();
  }

  /** Declares the paths that the stack uses as content, including those of disabled services. */
  private void declareContent(Mapping file) {
    ProjectMounts.sources(file).forEach(recorder::declareContent);
    Stream<Tree> payloads =
        Stream.of("secrets", "configs")
            .flatMap(section -> file.at(section).fields().values().stream())
            .map(payload -> payload.at("file"));
    Stream<Tree> contexts =
        file.at("services").fields().values().stream()
            .map(service -> service.at("build"))
            .flatMap(build ->
                Stream.concat(
                    Stream.of(build.at("context")),
                    build.at("additional_contexts").fields().values().stream()));
    // Inline content and remote contexts have no absolute path.
    Stream.concat(payloads, contexts)
        .map(Tree::text)
        .filter(path -> path.startsWith("/"))
        .forEach(recorder::declareContent);
  }

  /** Applies the stack name and the profiles, and checks the inputs of the enabled services. */
  private Mapping selectServices(Mapping file, Environment variables) {

    Mapping named =
        StackName.withStackName(
            BuildNormalizer.withDefaultContexts(
                AwaitedServices.runOnce(DuplicateItems.remove(file)), options.directory()),
            options.stack(),
            problems);
    declareContent(named);
    Mapping enabled = Profiles.apply(named, profiles(variables), problems);
    disabledServices.putAll(named.mappingOrEmpty("services").entries());
    disabledServices.keySet().removeAll(enabled.mappingOrEmpty("services").entries().keySet());
    return RequiredInputs.check(enabled, files, problems);
  }

  /**
   * Converts the file to the stack that the Docker CLI would send, regardless of whether the
   * cluster supports it.
   *
   * @param declared the file to store with the stack
   * @param expanded the same file with the jobs of its {@code pre_start} steps
   */
  private DesiredStack convert(Mapping declared, Mapping expanded) {
    return StackConverter.convert(
        options.stack(),
        withoutIgnoredTmpfs(expanded),
        options.includesManifest() ? storedManifest(withoutIgnoredTmpfs(declared)) : "",
        files,
        dialect,
        problems);
  }

  /** The Docker CLI accepts the {@code tmpfs} key but ignores it. */
  private Mapping withoutIgnoredTmpfs(Mapping file) {
    return dialect.appliesAllKeys() ? file : withoutServiceKey(file, "tmpfs");
  }

  /** Returns a copy of the file with the given key removed from every service. */
  private static Mapping withoutServiceKey(Mapping file, String key) {
    return file.mapValues("services", (_, service) -> service.without(key));
  }

  /**
   * Returns the manifest to store. The values of env files are already under {@code environment}.
   */
  private String storedManifest(Mapping file) {
    return StoredManifest.write(
        JobSection.fromServices(withoutServiceKey(file, "env_file")), files);
  }
}
