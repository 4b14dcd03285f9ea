package dev.skep.cli.command.image;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.intent.Problem;
import dev.skep.api.value.Architectures;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.Environment;
import java.nio.file.FileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Translates the {@code build} section of a service into a {@code docker build} command.
 *
 * @param architectures the CPU architectures of the cluster's nodes
 * @param variables provides the build arguments that have no value
 * @param files determines the syntax of local paths
 */
record BuildPlanner(Set<String> architectures, Environment variables, FileSystem files) {
  /** The supported keys of the {@code build} section. */
  private static final List<String> KEYS =
      List.of(
          "additional_contexts",
          "args",
          "cache_from",
          "cache_to",
          "context",
          "dockerfile",
          "dockerfile_inline",
          "extra_hosts",
          "labels",
          "network",
          "no_cache",
          "platforms",
          "pull",
          "shm_size",
          "ssh",
          "tags",
          "target");

  /**
   * Returns the plan for a normalized service definition.
   *
   * @throws CliException with the position in the file, if the section is invalid or unsupported
   */
  BuildPlan plan(Tree service) {
    Tree build = service.at("build");
    String platform = platform(service);
    List<String> arguments = new ArrayList<>(List.of("--platform=" + platform));
    build
        .fields()
        .forEach((key, value) -> {
          if (!value.isNull() && !key.startsWith("x-")) {
            options(key, value).forEach(arguments::add);
          }
        });
    String context = text("context", build.at("context"));
    String dockerfile = text("dockerfile", build.at("dockerfile"));
    String inline = text("dockerfile_inline", build.at("dockerfile_inline"));
    if (!inline.isEmpty() && !dockerfile.isEmpty()) {
      throw invalid(
          build, "'build.dockerfile' and 'build.dockerfile_inline' cannot be used together");
    } else if (!inline.isEmpty()) {
      arguments.add("--file=-");
    } else if (!dockerfile.isEmpty()) {
      arguments.add(
          "--file="
              + (context.startsWith("/")
                  ? ClientPaths.toLocal(context, files).resolve(dockerfile).toString()
                  : dockerfile));
    }
    arguments.add(location(build.at("context")));
    return new BuildPlan(architectureOf(platform), arguments, inline);
  }

  private Stream<String> options(String key, Tree value) {
    if (!KEYS.contains(key)) {
      String fix =
          SpellingSuggester.findClosest(key, KEYS)
              .map(match -> "did you mean '" + match + "'?")
              .orElse("remove it, or build the image yourself and use 'skep image push'");
      throw invalid(value, "'build.%s' is not supported; %s".formatted(key, fix));
    }
    String option = "--" + key.replace('_', '-') + "=";
    return switch (key) {
      case "context", "dockerfile", "dockerfile_inline", "platforms" -> Stream.empty();
      case "cache_from", "cache_to", "ssh" -> list(key, value).map(option::concat);
      case "tags" -> list(key, value).map("--tag="::concat);
      case "extra_hosts" -> list(key, value).map("--add-host="::concat);
      case "labels" ->
          pairs(key, value).map(pair -> "--label=" + pair.getKey() + "=" + pair.getValue().text());
      case "additional_contexts" ->
          pairs(key, value)
              .map(pair -> "--build-context=" + pair.getKey() + "=" + location(pair.getValue()));
      case "args" ->
          pairs(key, value).flatMap(pair -> buildArgument(pair.getKey(), pair.getValue()).stream());
      default -> Stream.of(option + text(key, value));
    };
  }

  private Optional<String> buildArgument(String name, Tree value) {
    return (value.isNull() ? variables.lookup(name) : Optional.of(value.text()))
        .map(text -> "--build-arg=" + name + "=" + text);
  }

  private String location(Tree context) {
    String text = context.text();
    if (text.startsWith("service:")) {
      throw invalid(
          context, "a build context cannot refer to a service; use a multi-stage Dockerfile");
    }
    return text.startsWith("/") ? ClientPaths.toLocal(text, files).toString() : text;
  }

  /** Returns the only platform that both the service and the cluster allow. */
  private String platform(Tree service) {
    Tree build = service.at("build");
    List<String> nodes = architectures.stream().sorted().map("linux/"::concat).toList();
    List<String> requested =
        service.at("platform").text().isEmpty()
            ? list("platforms", build.at("platforms")).toList()
            : List.of(service.at("platform").text());
    List<String> usable =
        requested.isEmpty()
            ? nodes
            : requested.stream()
                .filter(platform -> architectures.contains(architectureOf(platform)))
                .toList();
    if (usable.size() != 1) {
      throw invalid(
          build,
          "the image must be built for exactly one platform of the nodes (%s); set 'platform' on the service to one of them"
              .formatted(String.join(", ", nodes)));
    }
    return usable.getFirst();
  }

  private static String architectureOf(String platform) {
    return Architectures.normalize(platform.replaceFirst("^linux/", "").replaceFirst("/.*", ""));
  }

  private static String text(String key, Tree value) {
    if (!(value instanceof Scalar)) {
      throw invalid(value, "expected a single value in 'build." + key + "'");
    }
    return value.isNull() ? "" : value.text();
  }

  private static Stream<String> list(String key, Tree value) {
    if (!value.isNull() && !(value instanceof Sequence)) {
      throw invalid(value, "'build." + key + "' must be a list");
    }
    return value.items().stream().map(item -> text(key, item));
  }

  private static Stream<Map.Entry<String, Tree>> pairs(String key, Tree value) {
    if (!(value instanceof Mapping)
        || !value.fields().values().stream().allMatch(Scalar.class::isInstance)) {
      throw invalid(value, "'build." + key + "' must be a mapping or a list of NAME=VALUE pairs");
    }
    return value.fields().entrySet().stream();
  }

  private static CliException invalid(Tree value, String message) {
    Position at = value.position();
    return CliException.failed(
        new Problem(Problem.Severity.ERROR, at.file(), at.line(), at.column(), message).toString());
  }
}
