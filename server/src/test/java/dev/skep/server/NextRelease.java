package dev.skep.server;

import dev.skep.api.model.Cluster;
import dev.skep.api.state.FeatureLevel;
import dev.skep.testbed.Repository;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Builds a future release by patching the current sources. It has a higher version, supports the
 * next feature level, and adds the stored cluster setting {@code banner} at that level.
 */
public final class NextRelease {
  public static final String VERSION = "99.0.0";

  /**
   * The API path of the new setting, without the prefix. POST with the query parameter {@code text}
   * sets it, and GET returns an object with the field {@code text}.
   */
  public static final String BANNER_PATH = "/cluster/banner";

  private static final int LEVEL = FeatureLevel.supported() + 1;

  private static final String ROUTES =
      """
      new Read("%1$s", (state, _) -> Map.of("text", state.settings().banner())),
      new Command(POST, "%1$s", context -> context.ops().swarm()
          .update(spec -> spec.withBanner(context.queryParam("text").orElse("")))
          .thenApply(_ -> Map.of())).withQuery(QueryParameters.Type.VALUE, "text"),
      """
          .formatted(BANNER_PATH);

  private NextRelease() {}

  /** Writes the classes and resources that differ. Put the directory first on the class path. */
  public static void compile(Path classesDir) {
    try {
      Path resources = Files.createDirectories(classesDir.resolve("dev/skep/api/value"));
      Files.writeString(resources.resolve("version"), VERSION);
      List<JavaFileObject> sources =
          List.of(
              patch("api", "state/FeatureLevel", "SUPPORTED = \\d+", "SUPPORTED = " + LEVEL),
              patch(
                  "api",
                  "model/Cluster",
                  "\\)\\s+implements ClusterSpecBuilder.With \\{",
                  ", @dev.skep.api.SinceLevel(" + LEVEL + ") String banner$0" + specMembers()),
              patch(
                  "server",
                  "rest/SwarmRoutes",
                  "all\\(\\) \\{\\s+return List.of\\(",
                  "$0" + ROUTES));
      List<String> options =
          List.of(
              "-proc:none",
              "-parameters",
              "-cp",
              System.getProperty("java.class.path"),
              "-d",
              classesDir.toString());
      StringWriter errors = new StringWriter();
      if (!ToolProvider.getSystemJavaCompiler()
          .getTask(errors, null, null, options, null, sources)
          .call()) {
        throw new AssertionError("cannot compile the next release: " + errors);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the previous constructor, and withers that keep the banner, for unchanged callers. */
  private static String specMembers() {
    Map<String, String> parameters = new LinkedHashMap<>();
    for (RecordComponent component : Cluster.Spec.class.getRecordComponents()) {
      String type = component.getGenericType().getTypeName().replace('$', '.');
      parameters.put(component.getName(), type + " " + component.getName());
    }
    String names = String.join(", ", parameters.keySet());
    StringBuilder code =
        new StringBuilder(
            "public Spec(%s) { this(%s, \"\"); }"
                .formatted(String.join(", ", parameters.values()), names));
    parameters.put("banner", "String banner");
    parameters.forEach((name, parameter) ->
        code.append(
            "public Spec with%s%s(%s) { return new Spec(%s, banner); }"
                .formatted(
                    Character.toUpperCase(name.charAt(0)), name.substring(1), parameter, names)));
    return code.toString();
  }

  private static JavaFileObject patch(
      String module, String type, String pattern, String replacement) throws IOException {
    Path file = Repository.resolve(module, "src/main/java/dev/skep", module, type + ".java");
    Matcher matcher = Pattern.compile(pattern).matcher(Files.readString(file));
    if (!matcher.find()) {
      throw new AssertionError(file + " no longer matches " + pattern);
    }
    return SimpleJavaFileObject.forSource(file.toUri(), matcher.replaceFirst(replacement));
  }
}
