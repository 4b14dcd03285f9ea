package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes {@code build} sections independent of the files that declare them, so they can be merged.
 */
public final class BuildNormalizer {
  private static final Pattern REMOTE_CONTEXT = Pattern.compile("[a-z][a-z-]*://|git@|service:");

  private BuildNormalizer() {}

  static Mapping normalize(Mapping build, FileContext file) {
    return build.mapValues((key, value) ->
        switch (key) {
          case "context" -> context(value, file);
          case "args" -> isPairs(value) ? KeyValuePairs.withNulls(value) : value;
          case "labels" -> isPairs(value) ? KeyValuePairs.withEmptyValues(value) : value;
          case "additional_contexts" ->
              isPairs(value)
                  ? KeyValuePairs.withEmptyValues(value).mapValues((_, path) -> context(path, file))
                  : value;
          default -> value;
        });
  }

  /** Sets the context of each build that has none after merging to the project's directory. */
  public static Mapping withDefaultContexts(Mapping merged, String directory) {
    return merged.mapValues(
        "services",
        (_, service) ->
            service.at("build") instanceof Mapping build && build.at("context").isNull()
                ? service.with(
                    "build", build.with("context", Scalar.text(build.position(), directory)))
                : service);
  }

  /** The schema accepts any value in a build section, which is checked only before a build. */
  private static boolean isPairs(Tree value) {
    return !(value instanceof Scalar)
        && Stream.concat(value.items().stream(), value.fields().values().stream())
            .allMatch(Scalar.class::isInstance);
  }

  private static Tree context(Tree value, FileContext file) {
    return value instanceof Scalar
            && !value.isNull()
            && !REMOTE_CONTEXT.matcher(value.text()).lookingAt()
        ? Scalar.text(value.position(), file.absolute(value.text()))
        : value;
  }
}
