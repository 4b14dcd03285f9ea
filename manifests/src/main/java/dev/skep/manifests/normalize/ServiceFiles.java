package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.interpolate.DotEnv;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.EnvFile;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Resolves the file references of a service that only the Compose Specification supports: seccomp
 * profiles, label files and optional env files.
 */
record ServiceFiles(FileContext context, Problems problems) {
  /** Maximum size of a seccomp profile. Typical profiles are a few tens of kilobytes. */
  private static final int MAX_SECCOMP_BYTES = 1_000_000;

  private static final Pattern SECCOMP_FILE =
      Pattern.compile("seccomp[:=](?!unconfined$|builtin$)(.+)");

  /**
   * Replaces the path of a seccomp profile with its content, because the file does not exist on the
   * engine's host.
   */
  Tree securityOption(Tree option) {
    var file = SECCOMP_FILE.matcher(option.text());
    if (!file.matches() || file.group(1).startsWith("{")) {
      return option;
    }
    String path = context.absolute(file.group(1));
    return read(path, MAX_SECCOMP_BYTES, option.position(), "the seccomp profile")
        .map(profile ->
            (Tree)
                Scalar.text(
                    option.position(),
                    "seccomp=" + new String(profile.toArray(), StandardCharsets.UTF_8)))
        .orElse(option);
  }

  /**
   * Merges the service's label files into its labels. Labels set directly on the service take
   * precedence.
   */
  Mapping labels(Mapping service) {
    Tree labelFiles = service.at("label_file");
    if (labelFiles.isNull()) {
      return service;
    }
    List<Tree> files = labelFiles instanceof Sequence ? labelFiles.items() : List.of(labelFiles);
    LinkedHashMap<String, Entry> labels = new LinkedHashMap<>();
    for (Tree file : files) {
      Position at = file.position();
      String path = context.absolute(file.text());
      try {
        Optional<Bytes> content = read(path, EnvFile.MAX_BYTES, at, "the file");
        Map<String, String> read =
            DotEnv.parse(
                EnvFile.text(content.orElse(Bytes.EMPTY)),
                context.variables(),
                warning -> problems.warningOnce(at, "the file " + path + ", " + warning),
                (name, origin) -> problems.incomplete().addEnvFileEntry(at, name, origin));
        read.forEach((key, value) -> labels.put(key, new Entry(at, Scalar.text(at, value))));
      } catch (InvalidValueException e) {
        problems.error(at, "the file " + path + ": " + e.problem());
      }
    }
    if (!service.at("labels").isNull()) {
      labels.putAll(KeyValuePairs.withEmptyValues(service.at("labels")).entries());
    }
    return service.without("label_file").with("labels", new Mapping(labelFiles.position(), labels));
  }

  /**
   * Removes optional env files that do not exist, and reduces entries without a format to plain
   * paths.
   */
  Tree envFiles(Tree tree) {
    if (!(tree instanceof Sequence sequence)) {
      return tree;
    }
    List<Tree> paths = new ArrayList<>();
    for (Tree item : sequence.items()) {
      if (!(item instanceof Mapping file)) {
        paths.add(item);
        continue;
      }
      Tree path = file.at("path");
      if (file.get("format").orElse(null) instanceof Scalar format
          && !format.text().equals("raw")) {
        problems.error(
            format.position(),
            "the 'format' of an env file must be raw or omitted; to use the docker compose rules,"
                + " set 'x-skep: {env_file_format: compose}' on the service");
      }
      boolean optional = file.text("required").equals("false");
      if (!optional || exists(context.absolute(path.text()))) {
        paths.add(file.get("format").isPresent() ? file.without("required") : path);
      }
    }
    return new Sequence(sequence.position(), paths);
  }

  private boolean exists(String path) {
    try {
      context.files().read(path, 1);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      return true; // The error is reported later, when the file is read.
    }
  }

  private Optional<Bytes> read(String path, int max, Position at, String description) {
    context.files().declareContent(path);
    try {
      Bytes content = context.files().read(description, path, max + 1);
      if (content.length() <= max) {
        return Optional.of(content);
      }
      problems.error(at, description + " " + path + " is larger than " + max + " bytes");
    } catch (InvalidValueException e) {
      problems.error(at, e.problem());
    }
    return Optional.empty();
  }
}
