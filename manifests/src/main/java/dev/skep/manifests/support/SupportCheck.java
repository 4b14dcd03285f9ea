package dev.skep.manifests.support;

import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.validation.rules.AffinityRules;
import dev.skep.api.validation.rules.DisruptionRules;
import dev.skep.api.validation.rules.PortClaims;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.validation.rules.Violation;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks a stack against the features and rules of the cluster. */
public final class SupportCheck {
  /** The only template driver that Swarm supports. */
  private static final String TEMPLATE_DRIVER = "golang";

  private final Mapping file;
  private final Dialect dialect;
  private final Problems problems;
  private final PortClaims<PortOwner> ports = new PortClaims<>();

  /** The service that publishes a port, used to report port conflicts. */
  private record PortOwner(String name, SourceLocator locator) {}

  private SupportCheck(Mapping file, Dialect dialect, Problems problems) {
    this.dialect = dialect;
    this.file = file;
    this.problems = problems;
  }

  /**
   * Reports errors for settings that the cluster does not support, and warnings for settings that
   * have no effect.
   *
   * @param file the file in long syntax
   * @param stack the stack that the file was converted to
   * @param features whether to reject features that the cluster does not support
   * @param dialect determines whether the file is read according to the Compose Specification and
   *     checked against the manager's validation rules. If not, only the Docker CLI's warnings
   *     apply.
   */
  public static void check(
      Mapping file, DesiredStack stack, FeatureCheck features, Dialect dialect, Problems problems) {
    if (features == FeatureCheck.ENABLED) {
      new UnsupportedFeatures(problems).check(file);
    }
    new SupportCheck(file, dialect, problems).check(stack);
  }

  private void check(DesiredStack stack) {
    file.entry("x-skep")
        .ifPresent(entry ->
            problems.error(
                entry.key(),
                "'x-skep' is not supported at the top level of a file, except for 'depends_on' and 'env_file_format'"
                    + " outside strict mode and 'relative_mounts' with 'skep apply'; set other keys on each service"));
    file.at("networks").fields().values().forEach(this::checkNetworkExtension);
    file.at("secrets").fields().values().forEach(this::checkTemplateDriver);
    file.at("configs").fields().values().forEach(this::checkTemplateDriver);
    ComposeSpecKeys.check(file, dialect, problems);
    if (dialect.appliesAllKeys()) {
      StackRules.check(stack, file, problems);
    }
    Map<String, List<Violation>> affinities = AffinityRules.check(stack.services());
    RouteCheck routes = new RouteCheck(stack, problems);
    Map<String, ServiceSpec> converted = new HashMap<>();
    stack.services().forEach(spec -> converted.put(spec.name(), spec));
    file.mappingOrEmpty("services")
        .entries()
        .forEach((name, entry) -> {
          Mapping service = (Mapping) entry.value();
          if (dialect.appliesAllKeys()) {
            IgnoredKeys.warnAboutRestart(service, dialect, problems);
            if (!dialect.followsDockerCompose()) {
              IgnoredKeys.warnAboutAliases(name, service, problems);
            }
            SyntaxChecks.check(service, problems);
            Optional.ofNullable(
                    affinities.get(new Namespace(stack.name()).serviceName(name, dialect)))
                .ifPresent(found -> SourceLocator.ofService(file, entry).report(found, problems));
            checkRules(stack.name(), converted, routes, name, entry);
          } else {
            service
                .entry("x-skep")
                .ifPresent(extension ->
                    problems.error(
                        extension.key(),
                        "'x-skep' has no effect in strict mode; remove it or disable strict mode"));
            IgnoredKeys.warn(name, service, problems);
          }
        });
  }

  /** Rejects settings that would otherwise be ignored, which could leave a network unencrypted. */
  private void checkNetworkExtension(Tree network) {
    if (network instanceof Mapping definition) {
      definition
          .entry("x-skep")
          .ifPresent(entry ->
              problems.error(
                  entry.key(),
                  "networks have no 'x-skep' settings; to encrypt a network, set 'encrypted' under"
                      + " 'driver_opts'"));
    }
  }

  /**
   * Checks a service against the cluster's rules and reports each violation at its source position.
   */
  private void checkRules(
      String stack,
      Map<String, ServiceSpec> converted,
      RouteCheck routes,
      String name,
      Entry service) {
    ServiceSpec spec = converted.get(new Namespace(stack).serviceName(name, dialect));
    if (spec == null || service.value().at("provider").isPresent()) {
      return;
    }
    PortOwner owner = new PortOwner(name, SourceLocator.ofService(file, service));
    owner.locator().report(ServiceRules.check(spec), problems);
    owner.locator().report(DisruptionRules.checkInStack(spec, converted.values()), problems);
    new ServiceWarnings(owner.locator(), problems).check(spec);
    service
        .value()
        .at("depends_on")
        .fields()
        .forEach((key, dependency) ->
            Optional.ofNullable(converted.get(new Namespace(stack).serviceName(key, dialect)))
                .ifPresent(target -> checkCompletion(key, target, dependency.at("condition"))));
    routes.check(name, spec, owner.locator());
    ports.add(owner, spec);
    ports.findConflicts(owner).forEach(this::reportConflict);
  }

  /** Warns if a service awaits the completion of one that restarts, which is rarely intended. */
  private void checkCompletion(String name, ServiceSpec target, Tree condition) {
    if (condition.text().equals("service_completed_successfully")
        && target.restart().condition() == RestartPolicy.Condition.ANY) {
      boolean hasPolicy =
          file.at("services").at(name).at("deploy").at("restart_policy").isPresent();
      problems.warning(
          condition.position(),
          "'%s' restarts after it completes; to run it once, set restart: \"no\" on that service%s"
              .formatted(name, hasPolicy ? " in place of its 'restart_policy'" : ""));
    }
  }

  /**
   * Reports a port conflict between two services. The error points to the second service and cites
   * the line of the first.
   */
  private void reportConflict(PortClaims.Conflict<PortOwner> conflict) {
    PortClaims.Claim<PortOwner> other = conflict.other();
    problems.error(
        positionOf(conflict.claim()),
        "port %s is already published by '%s' on line %s; choose a different port"
            .formatted(other.format(), other.service().name(), positionOf(other).line()));
  }

  private static Position positionOf(PortClaims.Claim<PortOwner> port) {
    return port.service().locator().positionOf("endpoint.ports[" + port.index() + "].published");
  }

  private void checkTemplateDriver(Tree payload) {
    Tree driver = payload.at("template_driver");
    if (driver.isPresent() && !driver.text().equals(TEMPLATE_DRIVER)) {
      problems.error(
          driver.position(),
          "unknown template driver '" + driver.text() + "'; use " + TEMPLATE_DRIVER);
    }
  }
}
