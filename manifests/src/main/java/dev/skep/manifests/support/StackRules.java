package dev.skep.manifests.support;

import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Checks the stack-wide rules for the networks, volumes, secrets and configs that a file declares.
 */
record StackRules(String stack, Mapping file, Problems problems) {
  private static final Pattern VOLUME_NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]+");

  static void check(DesiredStack stack, Mapping file, Problems problems) {
    StackRules rules = new StackRules(stack.name(), file, problems);
    rules.checkNames(rules.section("networks"), NameRules::validateObjectName);
    rules.checkNames(rules.section("secrets"), NameRules::validateFileName);
    rules.checkNames(rules.section("configs"), NameRules::validateFileName);
    rules.checkNames(
        rules.section("volumes").withoutMatching((_, volume) -> !isCreatedByLocalDriver(volume)),
        StackRules::validateVolumeName);
    rules.checkExternal("networks");
    rules.checkExternal("secrets");
    rules.checkExternal("configs");
    rules.networks(stack.networks());
    rules.checkUnused();
  }

  /**
   * Validates the name that each resource will have in the cluster: its explicit name if set,
   * otherwise its key prefixed with the stack name.
   */
  private void checkNames(Mapping section, Function<String, Optional<String>> rule) {
    section
        .entries()
        .forEach((key, entry) -> {
          Mapping declared = (Mapping) entry.value();
          String name = declared.text("name");
          rule.apply(name.isEmpty() ? stack + "_" + key : name)
              .ifPresent(problem ->
                  problems.error(
                      name.isEmpty() ? entry.key() : declared.positionOf("name"), problem));
        });
  }

  /**
   * Warns about settings on external resources, which have no effect. For volumes, an earlier stage
   * reports them as errors.
   */
  private void checkExternal(String section) {
    section(section)
        .entries()
        .forEach((name, entry) -> {
          Mapping declared = (Mapping) entry.value();
          if (declared.text("external").equals("true")) {
            declared
                .entries()
                .forEach((key, setting) -> {
                  if (!key.equals("external") && !key.equals("name") && !key.startsWith("x-")) {
                    problems.warning(
                        setting.key(),
                        "'%s' of '%s' is ignored because an external resource is not modified"
                            .formatted(key, name));
                  }
                });
          }
        });
  }

  /** Validates the networks that the stack creates. External networks are not checked. */
  private void networks(List<DesiredNetwork> networks) {
    Namespace namespace = new Namespace(stack);
    section("networks")
        .entries()
        .forEach((key, entry) -> {
          String name = namespace.nameOf(key, new Fields((Mapping) entry.value(), problems));
          networks.stream()
              .filter(network -> network.name().equals(name) && !network.external())
              .forEach(network ->
                  SourceLocator.ofNetwork(entry)
                      .report(NetworkRules.check(network.spec()), problems));
        });
  }

  /** Only the local driver restricts names. The driver of an external volume is unknown. */
  private static boolean isCreatedByLocalDriver(Tree volume) {
    String driver = volume.at("driver").text();
    return !volume.at("external").text().equals("true")
        && (driver.isEmpty() || driver.equals(VolumeOptions.LOCAL));
  }

  private static Optional<String> validateVolumeName(String name) {
    // The node replaces each template placeholder with a name or a number.
    return VOLUME_NAME.matcher(Placeholder.replaceAll(name, "x1")).matches()
        ? Optional.empty()
        : Optional.of(
            "volume name '"
                + name
                + "' must start with a letter or digit and contain only letters, digits, '.', '_'"
                + " and '-'");
  }

  private void checkUnused() {
    Set<String> networks = new HashSet<>();
    Set<String> volumes = new HashSet<>();
    for (Tree service : section("services").fields().values()) {
      networks.addAll(service.at("networks").fields().keySet());
      service.at("volumes").items().forEach(mount -> volumes.add(mount.at("source").text()));
    }
    networks.add("default");
    warnAboutUnused("networks", networks);
    warnAboutUnused("volumes", volumes);
  }

  private void warnAboutUnused(String section, Set<String> used) {
    section(section)
        .entries()
        .forEach((name, entry) -> {
          if (!used.contains(name)) {
            problems.warning(
                entry.key(),
                "'%s' in the top-level '%s' section has no effect because no service uses it"
                    .formatted(name, section));
          }
        });
  }

  private Mapping section(String name) {
    return file.mappingOrEmpty(name);
  }
}
