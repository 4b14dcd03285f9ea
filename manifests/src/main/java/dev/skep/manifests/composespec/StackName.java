package dev.skep.manifests.composespec;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Handles the top-level keys with which a Compose file declares its stack name and context. */
public final class StackName {
  /** The variable that overrides {@code name}. During interpolation it is the stack's name. */
  public static final String VARIABLE = "COMPOSE_PROJECT_NAME";

  private static final String KEY = "name";

  /** Matches files that may contain the key. This quick check avoids parsing most files twice. */
  private static final Pattern CANDIDATE =
      Pattern.compile("(?m)^[\"']?name[\"']?[ \\t]*:|\\A\\s*\\{");

  private StackName() {}

  /**
   * Returns the stack name that a file declares, or empty if it declares none or cannot be parsed.
   *
   * @param variables the variables to interpolate
   */
  public static Optional<String> find(Source file, Environment variables) {
    return file.text().contains(KEY) && CANDIDATE.matcher(file.text()).find()
        ? findTopLevel(file, KEY, variables)
        : Optional.empty();
  }

  /** Like {@link #find}, but returns the context that the key {@code x-context} declares. */
  public static Optional<String> findContext(Source file, Environment variables) {
    return findTopLevel(file, "x-context", variables);
  }

  private static Optional<String> findTopLevel(Source file, String key, Environment variables) {
    Problems ignored = new Problems();
    Interpolation interpolation = new Interpolation(Dialect.COMPOSE_SPEC, ignored);
    return new YamlReader(ignored)
        .readWithOverrides(file.name(), file.text())
        .flatMap(document -> document.mapping().get(key))
        .filter(value -> value instanceof Scalar)
        .map(value -> interpolation.apply(Tree.of(Map.of(key, value)), variables).text(key));
  }

  /**
   * Replaces the file's {@code name}, if it has one, with the actual stack name, and warns if the
   * two differ.
   */
  public static Mapping withStackName(Mapping file, String stack, Problems problems) {
    if (file.get(KEY).orElse(null) instanceof Scalar declared && !declared.text().equals(stack)) {
      problems.warning(
          declared.position(),
          "'name' is ignored because the stack name " + stack + " was specified");
    }
    return file.mapValue(KEY, name -> Scalar.text(name.position(), stack));
  }
}
