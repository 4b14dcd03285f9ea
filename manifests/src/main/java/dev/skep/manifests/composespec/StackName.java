package dev.skep.manifests.composespec;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Handles the top-level {@code name} key, with which a Compose file declares its stack name. */
public final class StackName {
  private static final String KEY = "name";

  /** Matches files that may contain the key. This quick check avoids parsing most files twice. */
  private static final Pattern CANDIDATE =
      Pattern.compile("(?m)^[\"']?name[\"']?[ \\t]*:|\\A\\s*\\{");

  private StackName() {}

  /**
   * Returns the stack name that a file declares, or empty if it declares none or cannot be parsed.
   *
   * @param variables returns the value of a variable, or empty if it is not set
   */
  public static Optional<String> find(
      String file, String text, Function<String, Optional<String>> variables) {
    if (!text.contains(KEY) || !CANDIDATE.matcher(text).find()) {
      return Optional.empty();
    }
    Problems ignored = new Problems();
    return new YamlReader(ignored)
        .readWithOverrides(file, text)
        .flatMap(document -> document.mapping().get(KEY))
        .filter(name -> name instanceof Scalar)
        .map(name -> {
          Mapping nameOnly = Mapping.empty(name.position()).with(KEY, name);
          return new Interpolation(variables, Dialect.COMPOSE_SPEC, ignored)
              .apply(nameOnly)
              .get(KEY)
              .orElse(name);
        })
        .map(name -> ((Scalar) name).text());
  }

  /**
   * Replaces the file's {@code name}, if it has one, with the actual stack name, and warns if the
   * two differ.
   */
  public static Mapping withStackName(Mapping file, String stack, Problems problems) {
    Optional<Tree> name = file.get(KEY);
    if (name.orElse(null) instanceof Scalar declared && !declared.text().equals(stack)) {
      problems.warning(
          declared.position(),
          "'name' is ignored because the stack name " + stack + " was specified");
    }
    return name.isPresent() ? file.with(KEY, Scalar.text(name.get().position(), stack)) : file;
  }
}
