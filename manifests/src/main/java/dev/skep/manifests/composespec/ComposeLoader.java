package dev.skep.manifests.composespec;

import dev.skep.api.Bytes;
import dev.skep.api.validation.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.merge.Merge;
import dev.skep.manifests.normalize.CanonicalForm;
import dev.skep.manifests.normalize.FileContext;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.normalize.Normalizer;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ComposeVersion;
import dev.skep.manifests.validate.EmptyKeys;
import dev.skep.manifests.validate.Validator;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import dev.skep.manifests.yaml.Overrides;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlReader.Document;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Parses, interpolates, validates, normalizes and merges the files of a stack in either dialect,
 * resolving {@code include} and {@code extends}.
 */
public final class ComposeLoader {
  /**
   * Maximum number of files that can be loaded through {@code include} and {@code extends}. This
   * limits the cost of processing a stack.
   */
  static final int MAX_FILES = 100;

  /** Maximum file size in bytes: the maximum manifest length at four UTF-8 bytes per character. */
  private static final int MAX_BYTES = 4 * Limits.MAX_CHARACTERS;

  private final InlineFiles files;
  private final Function<Bytes, String> decode;
  private final Dialect dialect;
  private final Problems problems;
  private final YamlReader yaml;
  private final Interpolation interpolations;
  private final Map<String, Optional<Mapping>> extendedFiles = new HashMap<>();
  private final Set<String> inProgress = new LinkedHashSet<>();
  private int loadedCount = 0;

  /**
   * Creates a loader for the files of one stack.
   *
   * @param files reads referenced files
   * @param decode decodes the bytes of a file to text
   * @param problems collects errors and warnings
   */
  public ComposeLoader(
      InlineFiles files, Function<Bytes, String> decode, Dialect dialect, Problems problems) {
    this.dialect = dialect;
    this.files = files;
    this.decode = decode;
    this.problems = problems;
    yaml = new YamlReader(problems);
    interpolations = new Interpolation(_ -> Optional.empty(), dialect, problems);
  }

  /** One of the files that make up a stack. */
  public sealed interface InputFile {
    /** Returns the file name that source positions use. */
    String name();

    /** A file that is provided as text. */
    record Unparsed(String name, String text) implements InputFile {}

    /** A file that has already been parsed as part of a larger document. */
    record Parsed(Mapping tree) implements InputFile {
      @Override
      public String name() {
        return tree.position().file();
      }
    }
  }

  /**
   * The context in which a file is read.
   *
   * @param directory the absolute base directory for relative paths
   * @param variables the variables that the file can reference
   */
  record FileScope(String directory, Function<String, Optional<String>> variables) {
    /** Returns a copy whose base directory is the directory of the given file. */
    FileScope forFile(String path) {
      int slash = path.lastIndexOf('/');
      return new FileScope(slash <= 0 ? "/" : path.substring(0, slash), variables);
    }
  }

  /**
   * Merges the files into one tree in long syntax.
   *
   * @param parts the files; later files override earlier ones
   * @param directory the absolute base directory for relative paths
   * @param variables returns the value of a variable, or empty if it is not set
   * @return the merged file, or empty if there are errors
   */
  public Optional<Mapping> merge(
      List<InputFile> parts, String directory, Function<String, Optional<String>> variables) {
    return merge(parts, new FileScope(directory, variables));
  }

  private Optional<Mapping> merge(List<InputFile> parts, FileScope scope) {
    Interpolation interpolation = interpolations.withVariables(scope.variables());
    List<Document> validated = new ArrayList<>();
    for (InputFile part : parts) {
      parse(part).flatMap(document -> validated(document, interpolation)).ifPresent(validated::add);
    }
    if (problems.hasErrors()) {
      return Optional.empty();
    }
    List<Mapping> resolved = new ArrayList<>();
    for (int i = 0; i < validated.size(); i++) {
      Mapping file = validated.get(i).mapping();
      if (dialect.isVersioned()
          && !ComposeVersion.requireSame(validated.getFirst().mapping(), file, problems)) {
        return Optional.empty();
      }
      // Apply the overrides before normalization. They are applied again to the long syntax below.
      for (Document later : validated.subList(i + 1, validated.size())) {
        file = later.overrides().removeOverridden(file);
      }
      resolved.add(resolved(file, scope));
    }
    if (problems.hasErrors()) {
      return Optional.empty();
    }
    Merge merge = new Merge(dialect);
    return IntStream.range(0, resolved.size())
        .mapToObj(i -> new Document(resolved.get(i), validated.get(i).overrides()))
        .reduce((earlier, later) ->
            new Document(
                merge.files(later.overrides().removeOverridden(earlier.mapping()), later.mapping()),
                later.overrides()))
        .map(Document::mapping);
  }

  private Optional<Document> parse(InputFile file) {
    return switch (file) {
      case InputFile.Parsed(Mapping tree) -> Optional.of(new Document(tree, Overrides.none()));
      case InputFile.Unparsed(String name, String text) ->
          dialect.isVersioned()
              ? yaml.read(name, text).map(tree -> new Document(tree, Overrides.none()))
              : yaml.readWithOverrides(name, text);
    };
  }

  private Optional<Document> validated(Document document, Interpolation interpolation) {
    Mapping file = document.mapping();
    return ComposeVersion.of(file, dialect, problems)
        .map(version -> {
          Mapping interpolated =
              dialect.isVersioned()
                  ? interpolation.apply(file)
                  : EmptyKeys.drop(interpolation.apply(file.without("version")));
          Validator.validate(interpolated, version, problems);
          return new Document(interpolated, document.overrides());
        });
  }

  private Mapping resolved(Mapping file, FileScope scope) {
    IncludeResolver inclusion = new IncludeResolver(this::load, files, problems);
    Optional<Mapping> included = inclusion.of(file, scope);
    Mapping longForm = longForm(file.without("include"), scope);
    return included.map(base -> inclusion.combine(base, longForm)).orElse(longForm);
  }

  private Mapping longForm(Mapping file, FileScope scope) {
    FileContext context = new FileContext(scope.directory(), scope.variables(), files);
    Mapping normal = new Normalizer(context, files, dialect, problems).normalize(file);
    if (dialect.mergesLikeDockerCli()) {
      return new CanonicalForm(dialect, problems).of(normal, ComposeVersion.text(file));
    }
    return ExtendsResolver.apply(
        normal,
        (path, service) -> serviceOf(path, context.absolute(path.text()), service, scope),
        problems);
  }

  /** Loads and merges the files that a manifest includes. */
  private Optional<Mapping> load(Position at, List<String> paths, FileScope scope) {
    List<InputFile> parts = new ArrayList<>();
    for (String path : paths) {
      if (!inProgress.add(path)) {
        problems.error(at, "circular 'include': " + String.join(", ", inProgress));
        return Optional.empty();
      }
      text(at, path).ifPresent(text -> parts.add(new InputFile.Unparsed(path, text)));
    }
    try {
      return parts.size() == paths.size() ? merge(parts, scope) : Optional.empty();
    } finally {
      paths.forEach(inProgress::remove);
    }
  }

  private Optional<Mapping> serviceOf(Scalar file, String path, String service, FileScope scope) {
    Optional<Mapping> other = extendedFiles.get(path);
    if (other == null) {
      other = load(file.position(), List.of(path), scope.forFile(path));
      extendedFiles.put(path, other);
    }
    Optional<Mapping> services =
        other.flatMap(mapping -> mapping.get("services")).map(Mapping.class::cast);
    Optional<Tree> found = services.flatMap(all -> all.get(service));
    if (services.isPresent() && found.isEmpty()) {
      problems.error(
          file.position(),
          "service '%s' is not defined in %s%s"
              .formatted(
                  service,
                  path,
                  SpellingSuggester.suggestion(service, services.get().entries().keySet())));
    }
    return found.map(Mapping.class::cast);
  }

  private Optional<String> text(Position at, String path) {
    if (++loadedCount > MAX_FILES) {
      problems.error(at, "a stack can include or extend at most " + MAX_FILES + " files");
      return Optional.empty();
    }
    try {
      return Optional.of(decode.apply(files.read("the file", path, MAX_BYTES)));
    } catch (InvalidValueException e) {
      problems.error(at, e.problem());
      return Optional.empty();
    }
  }
}
