package dev.skep.manifests.interpolate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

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
      Set.of("services", "networks", "volumes", "secrets", "configs", "name", "include");

  private final Function<String, Optional<String>> variables;
  private final Dialect dialect;
  private final Problems problems;
  private final CharacterCounter counter;

  /**
   * Tracks the total length of the interpolated values. The counter is shared across files, even if
   * they use different variables.
   */
  private static final class CharacterCounter {
    private long characters = 0;
  }

  /**
   * Creates an interpolator for the files of one stack.
   *
   * @param variables returns the value of a variable, or empty if it is not set
   * @param dialect the dialect; strict mode also interpolates extension fields
   * @param problems collects errors, and warnings about unset variables
   */
  public Interpolation(
      Function<String, Optional<String>> variables, Dialect dialect, Problems problems) {
    this(variables, dialect, problems, new CharacterCounter());
  }

  private Interpolation(
      Function<String, Optional<String>> variables,
      Dialect dialect,
      Problems problems,
      CharacterCounter counter) {
    this.variables = variables;
    this.dialect = dialect;
    this.problems = problems;
    this.counter = counter;
  }

  /** Returns a copy that uses different variables but shares the size limit. */
  public Interpolation withVariables(Function<String, Optional<String>> newVariables) {
    return new Interpolation(newVariables, dialect, problems, counter);
  }

  /**
   * Returns the file with its variables interpolated. A value that cannot be interpolated is left
   * unchanged.
   */
  public Mapping apply(Mapping file) {
    if (!dialect.hasSpecInterpolation()) {
      return transformSections(file, true, (text, path) -> apply(text, path, Set.of()));
    }
    Set<Position> builds = buildPositions(file);
    return transformSections(file, false, (text, path) -> apply(text, path, builds));
  }

  /**
   * Returns the positions of all scalars under {@code build}. The cluster does not build images, so
   * interpolation errors in these values are only warnings.
   */
  private static Set<Position> buildPositions(Mapping file) {
    Set<Position> found = new HashSet<>();
    if (file.at("services") instanceof Mapping services) {
      for (Entry service : services.entries().values()) {
        if (service.value() instanceof Mapping keys) {
          keys.get("build").ifPresent(build -> addScalarPositions(build, found));
        }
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
    Scalar transform(Scalar text, Optional<CastPaths> path);
  }

  private static Mapping transformSections(
      Mapping file, boolean all, ScalarTransformer transformer) {
    Mapping result = file;
    for (String section : file.entries().keySet()) {
      if (all || SECTIONS.contains(section)) {
        Tree value = file.get(section).orElseThrow();
        result =
            result.with(
                section, transformTree(value, CastPaths.root().descend(section), transformer));
      }
    }
    return result;
  }

  private static Tree transformTree(
      Tree tree, Optional<CastPaths> path, ScalarTransformer transformer) {
    return switch (tree) {
      case Mapping mapping ->
          mapping.mapValues((key, value) ->
              transformTree(value, path.flatMap(node -> node.descend(key)), transformer));
      case Sequence sequence -> {
        Optional<CastPaths> itemPath = path.flatMap(node -> node.descend(""));
        yield sequence.mapItems(item -> transformTree(item, itemPath, transformer));
      }
      case Scalar scalar ->
          scalar.type() == Type.STRING ? transformer.transform(scalar, path) : scalar;
    };
  }

  private Scalar apply(Scalar scalar, Optional<CastPaths> path, Set<Position> builds) {
    String before = scalar.text();
    String after;
    try {
      after =
          Template.substitute(
              before,
              variables,
              dialect,
              MAX_CHARACTERS - counter.characters,
              name -> warnUnset(scalar, name));
    } catch (Template.InterpolationException e) {
      if (builds.contains(scalar.position())) {
        problems.warning(scalar.position(), e.problem + " (used only by 'build')");
      } else {
        problems.error(scalar.position(), e.problem);
      }
      return scalar;
    }
    if (after.equals(before)) {
      return scalar;
    }
    counter.characters += after.length();
    return path.flatMap(CastPaths::cast)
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

  private void warnUnset(Scalar scalar, String name) {
    problems.warning(
        scalar.position(),
        ("variable %s is not set; defaulting to an empty string. Set it with --env-file (.env is"
                + " not loaded automatically), provide a default with ${%s:-default}, or use $$ for a"
                + " literal dollar sign")
            .formatted(name, name));
  }
}
