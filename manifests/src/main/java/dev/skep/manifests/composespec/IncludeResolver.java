package dev.skep.manifests.composespec;

import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.interpolate.DotEnv;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.Fingerprint;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Resolves the {@code include} section of a file. Each included file has its own base directory and
 * variables. Its declarations are added to those of the including file, and conflicting
 * declarations are an error.
 *
 * @param envFileNumbers returns a new number for each env file that the stack reads
 */
record IncludeResolver(Loader loader, IntSupplier envFileNumbers, Problems problems) {
  private static final String ENV_FILE = "env file ";

  /** Loads and merges included files. */
  interface Loader {
    /**
     * Returns the merged files in long syntax. Reports an error and returns empty if they cannot be
     * read.
     */
    Optional<Mapping> load(Position at, List<String> paths, FileContext context);
  }

  /** Loads and combines everything that a file includes. */
  Optional<Mapping> of(Mapping file, FileContext context) {
    return file.at("include").items().stream()
        .flatMap(item -> included(item, context).stream())
        .reduce(this::combine);
  }

  private Optional<Mapping> included(Tree item, FileContext context) {
    List<String> paths =
        oneOrMany(item instanceof Mapping ? item.at("path") : item).stream()
            .map(path -> context.absolute(path.text()))
            .toList();
    String directory =
        item.at("project_directory").isNull()
            ? UnixPath.parent(paths.isEmpty() ? "/" : paths.getFirst())
            : context.absolute(item.at("project_directory").text());
    // Variables from the including environment take precedence over those from the include's env
    // files.
    Environment defaults = Environment.of(Map.of());
    if (item.at("env_file").isNull()) {
      DotEnvFiles files = new DotEnvFiles(context.variables(), context.files(), _ -> {});
      defaults = envFile(context, () -> files.dotEnv(directory, problems::report));
    }
    for (Tree file : oneOrMany(item.at("env_file"))) {
      Environment known = context.variables().or(defaults);
      defaults =
          envFile(context, () -> Environment.of(readEnvFile(file, context, known))).or(defaults);
    }
    return loader.load(
        item.position(),
        paths,
        new FileContext(directory, context.variables().or(defaults), context.files()));
  }

  /** A file's values depend on the including project, so each use of it has its own key. */
  private Environment envFile(FileContext context, Supplier<Environment> parser) {
    String stack = context.variables().lookup(StackName.VARIABLE).orElse("");
    return context.files().envFile(stack + ":" + envFileNumbers.getAsInt(), parser);
  }

  private static List<Tree> oneOrMany(Tree value) {
    return value instanceof Scalar && !value.isNull() ? List.of(value) : value.items();
  }

  private Map<String, String> readEnvFile(Tree file, FileContext context, Environment environment) {
    String path = context.absolute(file.text());
    try {
      return DotEnv.parseVariables(
          context.readEnvFile(path),
          environment,
          warning -> problems.report(new Problem(Problem.Severity.WARNING, path, 0, 0, warning)));
    } catch (NoSuchFileException e) {
      problems.error(file.position(), ENV_FILE + path + " cannot be read");
    } catch (IOException e) {
      problems.error(file.position(), ENV_FILE + path + " cannot be read: " + e.getMessage());
    } catch (InvalidValueException e) {
      problems.error(file.position(), ENV_FILE + path + ": " + e.problem());
    }
    return Map.of();
  }

  /** Combines the declarations of two files, and reports conflicting declarations as errors. */
  Mapping combine(Mapping first, Mapping second) {
    Mapping combined =
        StackDependencySection.inherit(first, second)
            .mapValues((name, value) ->
                !name.startsWith("x-")
                        && first.at(name) instanceof Mapping earlier
                        && value instanceof Mapping later
                    ? combineSection(earlier, later)
                    : value);
    LinkedHashMap<String, Entry> sections = new LinkedHashMap<>(first.entries());
    sections.putAll(combined.entries());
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
