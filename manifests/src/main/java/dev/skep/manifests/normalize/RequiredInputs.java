package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that the files and variables required by the enabled services exist. Inputs that no
 * service needs do not block a deployment: a secret or config is omitted if only {@code build} uses
 * it, or if it is unused and its content is unavailable. An unused secret or config that has
 * content is still created, as in {@code docker stack}.
 */
public final class RequiredInputs {
  private final InlineFiles files;
  private final Problems problems;
  private final Mapping services;

  private RequiredInputs(Mapping services, InlineFiles files, Problems problems) {
    this.services = services;
    this.files = files;
    this.problems = problems;
  }

  /**
   * Checks the required inputs and returns the file without the omitted secrets and configs.
   *
   * @param file the merged file in long syntax, containing only the enabled services
   * @param files provides the contents of secrets and configs
   * @param problems collects errors for missing inputs and warnings for omitted resources
   */
  public static Mapping check(Mapping file, InlineFiles files, Problems problems) {
    RequiredInputs inputs =
        new RequiredInputs(
            file.at("services") instanceof Mapping services
                ? services
                : Mapping.empty(file.position()),
            files,
            problems);
    inputs.checkEnvFiles();
    return inputs.payloads(inputs.payloads(file, "secret"), "config");
  }

  /**
   * Reports missing env files. At this stage, {@code env_file} lists only the files that do not
   * exist.
   */
  private void checkEnvFiles() {
    services
        .fields()
        .values()
        .forEach(service -> {
          if (((Mapping) service).at("env_file") instanceof Sequence missing) {
            missing.items().forEach(path -> EnvFiles.reportMissing((Scalar) path, problems));
          }
        });
  }

  private Mapping payloads(Mapping file, String kind) {
    String section = kind + "s";
    if (!(file.at(section) instanceof Mapping declared)) {
      return file;
    }
    Set<String> used = new HashSet<>();
    Set<String> usedByBuild = new HashSet<>();
    for (Tree tree : services.fields().values()) {
      Mapping service = (Mapping) tree;
      addSources(service, section, used);
      if (service.at("credential_spec") instanceof Mapping credentials) {
        credentials.get("config").ifPresent(name -> used.add(((Scalar) name).text()));
      }
      if (service.at("build") instanceof Mapping build) {
        addSources(build, section, usedByBuild);
      }
    }
    LinkedHashMap<String, Entry> needed = new LinkedHashMap<>();
    declared
        .entries()
        .forEach((name, entry) -> {
          Mapping payload = (Mapping) entry.value();
          Optional<String> skipReason = Optional.empty();
          if (used.contains(name)) {
            reportMissing(name, kind, payload);
          } else if (usedByBuild.contains(name)) {
            skipReason = Optional.of("only 'build' uses it");
          } else {
            skipReason = missing(payload).map(problem -> "no service uses it, and " + problem);
          }
          skipReason.ifPresentOrElse(
              reason ->
                  problems.warning(entry.key(), kind + " '" + name + "' is skipped: " + reason),
              () -> needed.put(name, entry));
        });
    return file.with(section, new Mapping(declared.position(), needed));
  }

  private static void addSources(Mapping owner, String section, Set<String> names) {
    if (owner.at(section) instanceof Sequence references) {
      for (Tree reference : references.items()) {
        Tree source =
            reference instanceof Mapping mapping
                ? mapping.get("source").orElse(reference)
                : reference;
        if (source instanceof Scalar name) {
          names.add(name.text());
        }
      }
    }
  }

  private static Optional<Scalar> pathOf(Mapping payload) {
    return payload.get("file").map(Scalar.class::cast);
  }

  private Optional<String> missing(Mapping payload) {
    return pathOf(payload).flatMap(path -> files.findReadError(path.text()));
  }

  /**
   * Reports unavailable inline content. Real files are checked later, when their content is read.
   */
  private void reportMissing(String name, String kind, Mapping payload) {
    pathOf(payload)
        .ifPresent(path ->
            files
                .missing(path.text())
                .ifPresent(reason ->
                    problems.error(
                        path.position(),
                        reason + "; it provides the content of " + kind + " '" + name + "'")));
  }
}
