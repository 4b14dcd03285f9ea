package dev.skep.manifests.composespec;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.merge.Merge;
import dev.skep.manifests.normalize.FileContext;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.normalize.Normalizer;
import dev.skep.manifests.tree.ParseMode;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ComposeVersion;
import dev.skep.manifests.validate.EmptyKeys;
import dev.skep.manifests.validate.Suggestion;
import dev.skep.manifests.validate.Validator;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.yaml.Limits;
import dev.skep.manifests.yaml.Overrides;
import dev.skep.manifests.yaml.YamlReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Loads the files of a stack according to the Compose Specification and merges them, resolving
 * {@code include} and {@code extends}.
 */
public final class ComposeSpecLoader {
  /**
   * Maximum number of files that can be loaded through {@code include} and {@code extends}. This
   * limits the cost of processing a stack.
   */
  static final int MAX_FILES = 100;

  /** Maximum file size in bytes: the maximum manifest length at four UTF-8 bytes per character. */
  private static final int MAX_BYTES = 4 * Limits.MAX_CHARACTERS;

  private final InlineFiles files;
  private final Function<Bytes, String> decode;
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
  public ComposeSpecLoader(InlineFiles files, Function<Bytes, String> decode, Problems problems) {
    this.files = files;
    this.decode = decode;
    this.problems = problems;
    yaml = new YamlReader(problems);
    interpolations = new Interpolation(_ -> Optional.empty(), ParseMode.DEFAULT, problems);
  }

  /**
   * An input file that has not been validated yet.
   *
   * @param document parses the file
   */
  public record InputFile(Function<YamlReader, Optional<YamlReader.Document>> document) {
    /** Creates an input file from unparsed text. */
    public static InputFile of(String name, String text) {
      return new InputFile(yaml -> yaml.readWithOverrides(name, text));
    }

    /** Creates an input file from an already parsed document. */
    public static InputFile of(Mapping tree) {
      return new InputFile(_ -> Optional.of(new YamlReader.Document(tree, Overrides.none())));
    }
  }

  /** A file that has passed schema validation. */
  private record ValidatedFile(Mapping file, Overrides overrides) {}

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
    List<ValidatedFile> validated = new ArrayList<>();
    for (InputFile part : parts) {
      validated(part, interpolation).ifPresent(validated::add);
    }
    if (problems.hasErrors()) {
      return Optional.empty();
    }
    Optional<Mapping> result = Optional.empty();
    for (int i = 0; i < validated.size(); i++) {
      Mapping file = validated.get(i).file();
      // Apply the overrides before normalization. They are applied again to the long syntax below.
      for (ValidatedFile later : validated.subList(i + 1, validated.size())) {
        file = later.overrides().removeOverridden(file);
      }
      Mapping resolved = resolved(file, scope);
      Overrides overrides = validated.get(i).overrides();
      result =
          Optional.of(
              result
                  .map(earlier -> Merge.merge(overrides.removeOverridden(earlier), resolved))
                  .orElse(resolved));
    }
    return problems.hasErrors() ? Optional.empty() : result;
  }

  private Optional<ValidatedFile> validated(InputFile part, Interpolation interpolation) {
    return part.document()
        .apply(yaml)
        .map(document -> {
          ComposeVersion.warnIfIgnored(document.mapping(), problems);
          Mapping interpolated =
              EmptyKeys.drop(interpolation.apply(document.mapping().without("version")));
          Validator.validate(interpolated, ComposeVersion.COMPOSE_SPEC, problems);
          return new ValidatedFile(interpolated, document.overrides());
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
    Mapping normal = Normalizer.composeSpec(context, files, problems).normalize(file);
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
      text(at, path).ifPresent(text -> parts.add(InputFile.of(path, text)));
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
                  service, path, Suggestion.forName(service, services.get().entries().keySet())));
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
