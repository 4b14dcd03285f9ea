package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.tree.RouteKeys;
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
    RequiredInputs inputs = new RequiredInputs(file.mappingOrEmpty("services"), files, problems);
    inputs.checkEnvFiles();
    return inputs.payloads(inputs.payloads(file, "secret"), "config");
  }

  /**
   * Reports missing env files. At this stage, {@code env_file} lists only the files that do not
   * exist.
   */
  private void checkEnvFiles() {
    for (Tree service : services.fields().values()) {
      service.at("env_file").items().forEach(path -> EnvFiles.reportMissing(path, problems));
    }
  }

  private Mapping payloads(Mapping file, String kind) {
    String section = kind + "s";
    if (!(file.at(section) instanceof Mapping declared)) {
      return file;
    }
    Set<String> used = new HashSet<>();
    Set<String> usedByBuild = new HashSet<>();
    for (Tree service : services.fields().values()) {
      addSources(service.at(section), used);
      for (Tree route : RouteKeys.routes(service)) {
        RouteKeys.referringTo(kind).forEach(key -> used.add(route.at(key).text()));
      }
      addSources(service.at("build").at(section), usedByBuild);
      if (service.at("credential_spec").at("config").isPresent()) {
        used.add(service.at("credential_spec").at("config").text());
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

  private static void addSources(Tree references, Set<String> names) {
    for (Tree reference : references.items()) {
      names.add((reference instanceof Mapping ? reference.at("source") : reference).text());
    }
  }

  private Optional<String> missing(Mapping payload) {
    return payload.get("file").flatMap(path -> files.findReadError(path.text()));
  }

  /**
   * Reports unavailable inline content. Real files are checked later, when their content is read.
   */
  private void reportMissing(String name, String kind, Mapping payload) {
    files
        .missing(payload.text("file"))
        .ifPresent(reason ->
            problems.error(
                payload.positionOf("file"),
                reason + "; it provides the content of " + kind + " '" + name + "'"));
  }
}
