package dev.skep.manifests.composespec;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.composespec.ComposeLoader.FileScope;
import dev.skep.manifests.interpolate.DotEnv;
import dev.skep.manifests.normalize.FileContext;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.Fingerprint;
import dev.skep.manifests.values.EnvFile;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Resolves the {@code include} section of a file. Each included file has its own base directory and
 * variables. Its declarations are added to those of the including file, and conflicting
 * declarations are an error.
 */
record IncludeResolver(Loader loader, InlineFiles files, Problems problems) {
  /**
   * Maximum size of an env file. Env files are small, so a larger file was probably specified by
   * mistake.
   */
  private static final int MAX_ENV_BYTES = 1_000_000;

  private static final String ENV_FILE = "env file ";

  /** Loads and merges included files. */
  interface Loader {
    /**
     * Returns the merged files in long syntax. Reports an error and returns empty if they cannot be
     * read.
     */
    Optional<Mapping> load(Position at, List<String> paths, FileScope scope);
  }

  /** Loads and combines everything that a file includes. */
  Optional<Mapping> of(Mapping file, FileScope scope) {
    Optional<Mapping> result = Optional.empty();
    if (file.at("include") instanceof Sequence list) {
      for (Tree item : list.items()) {
        Optional<Mapping> next = included(item, scope);
        result =
            result.isPresent() && next.isPresent()
                ? Optional.of(combine(result.get(), next.get()))
                : result.or(() -> next);
      }
    }
    return result;
  }

  private Optional<Mapping> included(Tree item, FileScope scope) {
    FileContext context = new FileContext(scope.directory(), scope.variables(), files);
    Mapping entry =
        item instanceof Mapping mapping
            ? mapping
            : Mapping.empty(item.position()).with("path", item);
    List<String> paths =
        scalars(entry, "path").stream().map(path -> context.absolute(path.text())).toList();
    FileScope includeScope = scope.forFile(paths.isEmpty() ? "/" : paths.getFirst());
    if (entry.get("project_directory").orElse(null) instanceof Scalar directory) {
      includeScope = new FileScope(context.absolute(directory.text()), includeScope.variables());
    }
    Map<String, String> defaults = new HashMap<>();
    for (Scalar envFile : scalars(entry, "env_file")) {
      defaults.putAll(
          variables(
              envFile,
              context.absolute(envFile.text()),
              name ->
                  scope.variables().apply(name).or(() -> Optional.ofNullable(defaults.get(name)))));
    }
    // Variables from the including environment take precedence over those from the include's env
    // files.
    FileScope effectiveScope =
        new FileScope(
            includeScope.directory(),
            name ->
                scope.variables().apply(name).or(() -> Optional.ofNullable(defaults.get(name))));
    return loader.load(item.position(), paths, effectiveScope);
  }

  private static List<Scalar> scalars(Mapping entry, String key) {
    List<Scalar> scalars = new ArrayList<>();
    switch (entry.get(key).orElse(Mapping.empty(entry.position()))) {
      case Scalar scalar -> scalars.add(scalar);
      case Sequence sequence -> sequence.items().forEach(item -> scalars.add((Scalar) item));
      case Mapping _ -> {}
    }
    return scalars;
  }

  private Map<String, String> variables(
      Scalar file, String path, Function<String, Optional<String>> environment) {
    try {
      Bytes content = files.read(path, MAX_ENV_BYTES);
      return DotEnv.parse(
          EnvFile.text(content),
          environment,
          warning -> problems.warningOnce(file.position(), ENV_FILE + path + ", " + warning));
    } catch (IOException e) {
      problems.error(file.position(), ENV_FILE + path + " cannot be read");
    } catch (InvalidValueException e) {
      problems.error(file.position(), ENV_FILE + path + ": " + e.problem());
    }
    return Map.of();
  }

  /** Combines the declarations of two files, and reports conflicting declarations as errors. */
  Mapping combine(Mapping first, Mapping second) {
    LinkedHashMap<String, Entry> sections = new LinkedHashMap<>(first.entries());
    second
        .entries()
        .forEach((name, entry) -> {
          Entry previous = sections.get(name);
          boolean bothMappings =
              previous != null
                  && previous.value() instanceof Mapping
                  && entry.value() instanceof Mapping;
          sections.put(
              name,
              bothMappings && previous != null && !name.startsWith("x-")
                  ? new Entry(
                      entry.key(),
                      combineSection((Mapping) previous.value(), (Mapping) entry.value()))
                  : entry);
        });
    return new Mapping(second.position(), sections);
  }

  private Mapping combineSection(Mapping first, Mapping second) {
    LinkedHashMap<String, Entry> all = new LinkedHashMap<>(first.entries());
    second
        .entries()
        .forEach((name, entry) -> {
          Entry previous = all.putIfAbsent(name, entry);
          if (previous != null
              && !Fingerprint.of(previous.value()).equals(Fingerprint.of(entry.value()))) {
            problems.error(
                entry.key(),
                ("'%s' is already declared in the included file %s:%s; rename one of them, or pass"
                        + " both files with -f so that one overrides the other")
                    .formatted(name, previous.key().file(), previous.key().line()));
          }
        });
    return new Mapping(second.position(), all);
  }
}
