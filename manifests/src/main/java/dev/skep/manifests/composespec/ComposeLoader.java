package dev.skep.manifests.composespec;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.InputFile;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.merge.Merge;
import dev.skep.manifests.normalize.BuildNormalizer;
import dev.skep.manifests.normalize.CanonicalForm;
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
import java.util.TreeSet;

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

  /** The values with which a setting of a network or volume has no effect. */
  private static final Set<String> DEFAULT_SETTINGS = Set.of("false", "local", "bridge", "overlay");

  private final InlineFiles files;
  private final Dialect dialect;
  private final Problems problems;
  private final YamlReader yaml;
  private final Interpolation interpolation;
  private final Map<String, Optional<Mapping>> extendedFiles = new HashMap<>();
  private final Set<String> inProgress = new LinkedHashSet<>();
  private int loadedCount = 0;
  private int envFileCount = 0;

  /**
   * Creates a loader for the files of one stack.
   *
   * @param files reads referenced files
   * @param problems collects errors and warnings
   */
  public ComposeLoader(InlineFiles files, Dialect dialect, Problems problems) {
    this.dialect = dialect;
    this.files = files;
    this.problems = problems;
    yaml = new YamlReader(problems);
    interpolation = new Interpolation(dialect, problems);
  }

  /**
   * Merges the files into one tree in long syntax.
   *
   * @param parts the files; later files override earlier ones
   * @param context the base directory and the variables of the files
   * @return the merged file, or empty if there are errors
   */
  public Optional<Mapping> merge(List<? extends InputFile> parts, FileContext context) {
    List<Document> validated = new ArrayList<>();
    for (InputFile part : parts) {
      parse(part)
          .flatMap(document -> validated(document, context.variables()))
          .ifPresent(validated::add);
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
      resolved.add(resolved(file, validated.get(i).overrides(), context));
    }
    if (problems.hasErrors() || resolved.isEmpty()) {
      return Optional.empty();
    }
    Mapping merged = resolved.getFirst();
    for (int i = 1; i < resolved.size(); i++) {
      Mapping earlier = validated.get(i).overrides().removeOverridden(merged);
      if (dialect.followsDockerCompose()) {
        warnAboutDroppedSettings("volumes", earlier, resolved.get(i));
        warnAboutDroppedSettings("networks", earlier, resolved.get(i));
      }
      merged =
          new Merge(dialect)
              .files(earlier, StackDependencySection.inherit(earlier, resolved.get(i)));
    }
    return Optional.of(merged);
  }

  /**
   * Warns if a later file defines a volume or network again without some of its settings. As in
   * {@code docker stack}, the later definition replaces the earlier one.
   */
  private void warnAboutDroppedSettings(String section, Mapping earlier, Mapping later) {
    later
        .mappingOrEmpty(section)
        .entries()
        .forEach((name, entry) -> {
          Set<String> dropped = droppedSettings(name, earlier.at(section).at(name), entry.value());
          if (!dropped.isEmpty()) {
            problems.warning(
                entry.key(),
                ("this definition of '%s' drops '%s' of an earlier file, which docker compose would"
                        + " keep, so %s; repeat the settings, or mark the definition with !override")
                    .formatted(
                        name,
                        String.join("', '", dropped),
                        section.equals("volumes")
                            ? "services might not find their data"
                            : "the network might connect or isolate services differently"));
          }
        });
  }

  private static Set<String> droppedSettings(String name, Tree earlier, Tree later) {
    Set<String> dropped = new TreeSet<>(earlier.fields().keySet());
    dropped.removeIf(key ->
        key.equals("labels")
            || !key.equals("name") && DEFAULT_SETTINGS.contains(earlier.at(key).text()));
    if (!later.at("external").text().equals("true")) {
      dropped.removeAll(later.fields().keySet());
      return dropped;
    }
    // An external resource has only a name, which defaults to its key.
    boolean dropsName =
        later.at("name").text().equals(name) && !earlier.at("name").text().equals(name);
    dropped.retainAll(dropsName ? Set.of("name") : Set.of());
    return dropped;
  }

  private Optional<Document> parse(InputFile file) {
    return switch (file) {
      case InputFile.Parsed(Mapping tree) -> Optional.of(new Document(tree, Overrides.none()));
      case Source(String name, String text) ->
          dialect.isVersioned()
              ? yaml.read(name, text).map(tree -> new Document(tree, Overrides.none()))
              : yaml.readWithOverrides(name, text);
    };
  }

  private Optional<Document> validated(Document document, Environment variables) {
    Mapping file = document.mapping();
    return ComposeVersion.of(file, dialect, problems)
        .map(version -> {
          Mapping interpolated =
              dialect.isVersioned()
                  ? interpolation.apply(file, variables)
                  : EmptyKeys.drop(interpolation.apply(file.without("version"), variables));
          Validator.validate(interpolated, version, problems);
          return new Document(interpolated, document.overrides());
        });
  }

  private Mapping resolved(Mapping file, Overrides overrides, FileContext context) {
    IncludeResolver inclusion = new IncludeResolver(this::load, () -> ++envFileCount, problems);
    Optional<Mapping> included = inclusion.of(file, context);
    Mapping longForm =
        longForm(JobSection.toServices(file.without("include"), problems), overrides, context);
    return included.map(base -> inclusion.combine(base, longForm)).orElse(longForm);
  }

  private Mapping longForm(Mapping file, Overrides overrides, FileContext context) {
    Mapping normal = new Normalizer(context, files, dialect, problems).normalize(file);
    if (dialect.mergesLikeDockerCli()) {
      return new CanonicalForm(dialect, problems).of(normal, ComposeVersion.text(file));
    }
    return ExtendsResolver.apply(
        normal, overrides, (path, service) -> serviceOf(path, service, context), problems);
  }

  /** Loads and merges the files that a manifest includes. */
  private Optional<Mapping> load(Position at, List<String> paths, FileContext context) {
    List<InputFile> parts = new ArrayList<>();
    for (String path : paths) {
      if (!inProgress.add(path)) {
        problems.error(at, "circular 'include': " + String.join(", ", inProgress));
        return Optional.empty();
      }
      read(at, path).ifPresent(parts::add);
    }
    try {
      return parts.size() == paths.size()
          ? merge(parts, context)
              .map(file -> BuildNormalizer.withDefaultContexts(file, context.directory()))
          : Optional.empty();
    } finally {
      paths.forEach(inProgress::remove);
    }
  }

  private Optional<Mapping> serviceOf(Scalar file, String service, FileContext context) {
    String path = context.absolute(file.text());
    Optional<Mapping> other = extendedFiles.get(path);
    if (other == null) {
      other = load(file.position(), List.of(path), context.withDirectory(UnixPath.parent(path)));
      extendedFiles.put(path, other);
    }
    Optional<Mapping> services = other.flatMap(mapping -> mapping.findMapping("services"));
    Optional<Mapping> found = services.flatMap(all -> all.findMapping(service));
    if (services.isPresent() && found.isEmpty()) {
      problems.error(
          file.position(),
          "service '%s' is not defined in %s%s"
              .formatted(
                  service,
                  path,
                  SpellingSuggester.suggestion(service, services.get().entries().keySet())));
    }
    return found;
  }

  private Optional<Source> read(Position at, String path) {
    if (++loadedCount > MAX_FILES) {
      problems.error(at, "a stack can include or extend at most " + MAX_FILES + " files");
      return Optional.empty();
    }
    try {
      return Optional.of(
          Source.decode(path, files.read("the file", path, Limits.MAX_BYTES).toArray()));
    } catch (InvalidValueException e) {
      problems.error(at, e.problem());
      return Optional.empty();
    }
  }
}
