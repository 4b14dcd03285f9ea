package dev.skep.manifests.interpolate;

import dev.skep.api.intent.UnsetValue;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.PathTrie;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Interpolates variables into the values of a Compose file. */
public final class Interpolation {

  /**
   * Maximum total length of all interpolated values, in characters. The limit is needed because a
   * long variable can be referenced many times.
   */
  static final long MAX_CHARACTERS = 8_000_000;

  /**
   * The top-level sections in which variables are interpolated. Strict mode interpolates the whole
   * file.
   */
  private static final Set<String> SECTIONS =
      Set.of("services", "jobs", "networks", "volumes", "secrets", "configs", "name", "include");

  private final Dialect dialect;
  private final Problems problems;

  /** The total length of the values interpolated so far, in all files. */
  private long characters = 0;

  /**
   * Creates an interpolator for the files of one stack.
   *
   * @param dialect the dialect; strict mode also interpolates extension fields
   * @param problems collects errors, and warnings about unset variables
   */
  public Interpolation(Dialect dialect, Problems problems) {
    this.dialect = dialect;
    this.problems = problems;
  }

  /**
   * Returns the file with its variables interpolated. A value that cannot be interpolated is left
   * unchanged.
   */
  public Mapping apply(Mapping file, Environment variables) {
    boolean strict = !dialect.hasSpecInterpolation();
    Set<Position> builds = strict ? Set.of() : buildPositions(file);
    return transformSections(file, strict, (text, path) -> apply(text, path, variables, builds));
  }

  /**
   * Returns the positions of all scalars under {@code build}. Building is optional, so
   * interpolation errors in these values are only warnings.
   */
  private static Set<Position> buildPositions(Mapping file) {
    Set<Position> found = new HashSet<>();
    for (String section : List.of("services", "jobs")) {
      for (Tree service : file.at(section).fields().values()) {
        addScalarPositions(service.at("build"), found);
      }
    }
    return found;
  }

  private static void addScalarPositions(Tree tree, Set<Position> found) {
    switch (tree) {
      case Mapping mapping ->
          mapping.entries().values().forEach(entry -> addScalarPositions(entry.value(), found));
      case Sequence sequence -> sequence.items().forEach(item -> addScalarPositions(item, found));
      case Scalar scalar -> found.add(scalar.position());
    }
  }

  /**
   * Returns a copy of the file with dollar signs escaped in every interpolated section. Passing the
   * copy to {@link #apply} yields the original file, whichever variables are set.
   */
  public static Mapping escaped(Mapping file) {
    return transformSections(
        file,
        false,
        (scalar, _) ->
            scalar.text().indexOf('$') < 0
                ? scalar
                : Scalar.text(scalar.position(), scalar.text().replace("$", "$$")));
  }

  /** Transforms a string scalar at a given path. */
  private interface ScalarTransformer {
    Scalar transform(Scalar text, Optional<PathTrie<Cast>> path);
  }

  private static Mapping transformSections(
      Mapping file, boolean all, ScalarTransformer transformer) {
    return file.mapValues((section, value) ->
        all || SECTIONS.contains(section)
            ? transformTree(value, CastPaths.descend(CastPaths.ROOT, section), transformer)
            : value);
  }

  private static Tree transformTree(
      Tree tree, Optional<PathTrie<Cast>> path, ScalarTransformer transformer) {
    return switch (tree) {
      case Mapping mapping ->
          mapping.mapValues((key, value) ->
              transformTree(
                  value, path.flatMap(node -> CastPaths.descend(node, key)), transformer));
      case Sequence sequence -> {
        Optional<PathTrie<Cast>> itemPath = path.flatMap(node -> CastPaths.descend(node, ""));
        yield sequence.mapItems(item -> transformTree(item, itemPath, transformer));
      }
      case Scalar scalar ->
          scalar.type() == Type.STRING ? transformer.transform(scalar, path) : scalar;
    };
  }

  private Scalar apply(
      Scalar scalar, Optional<PathTrie<Cast>> path, Environment variables, Set<Position> builds) {
    String before = scalar.text();
    String after;
    try {
      after =
          Template.substitute(
              before,
              variables.reportingIncomplete(name ->
                  problems.incomplete().add(scalar.position(), name, UnsetValue.Origin.ENV_FILE)),
              dialect,
              MAX_CHARACTERS - characters,
              name -> problems.unsetVariable(scalar.position(), name, dialect));
    } catch (InvalidValueException e) {
      if (builds.contains(scalar.position())) {
        problems.buildWarning(scalar.position(), e.problem() + " (used only by 'build')");
      } else {
        problems.error(scalar.position(), e.problem());
      }
      return scalar;
    }
    if (after.equals(before)) {
      return scalar;
    }
    characters += after.length();
    return path.flatMap(PathTrie::value)
        .filter(cast -> !dialect.hasSpecInterpolation() || cast != Cast.FILE_MODE)
        .map(cast -> cast(scalar, after, cast))
        .orElse(Scalar.text(scalar.position(), after));
  }

  private Scalar cast(Scalar scalar, String text, Cast cast) {
    Optional<Scalar> value = cast.of(scalar.position(), text);
    if (value.isEmpty()) {
      problems.error(
          scalar.position(),
          scalar.text()
              + " evaluates to '"
              + text
              + "', but the value must be "
              + cast.description());
    }
    return value.orElse(scalar);
  }
}
