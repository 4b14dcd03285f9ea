package dev.skep.manifests.support;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.EncryptedFormat;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.tree.Problems;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks the routes of a stack's services against the other parts of the file. */
final class RouteCheck {
  private final Problems problems;
  private final Map<String, Claim> byName = new HashMap<>();
  private final Map<String, Claim> byHost = new HashMap<>();

  /** The contents of the secrets that have not been checked as password files, by name. */
  private final Map<String, Bytes> unchecked = new HashMap<>();

  /** A route, the key of its service in the file, and its position. */
  private record Claim(Route route, String service, Position at) {
    String describe(Position from) {
      return "'%s' on line %s%s"
          .formatted(service, at.line(), at.file().equals(from.file()) ? "" : " of " + at.file());
    }
  }

  RouteCheck(DesiredStack stack, Problems problems) {
    this.problems = problems;
    stack.secrets().forEach(secret -> unchecked.put(secret.name(), secret.content()));
  }

  /** Checks the routes of a service, including conflicts with the services checked before it. */
  void check(String service, ServiceSpec spec, SourceLocator locator) {
    for (int i = 0; i < spec.routes().size(); i++) {
      Route route = spec.routes().get(i);
      String path = "routes[" + i + "]";
      checkConflicts(new Claim(route, service, locator.positionOf(path)));
      checkPort(route, spec.endpoint().ports(), locator.positionOf(path + ".port"));
      checkPasswordFile(route.basicAuth(), locator.positionOf(path + ".basicAuth"));
    }
  }

  /** Reports conflicts between services. The service's own rules report those within it. */
  private void checkConflicts(Claim claim) {
    Route route = claim.route();
    if (!RouteRules.isHost(route.host())) {
      return;
    }
    Claim sameName = byName.computeIfAbsent(route.name(), _ -> claim);
    Claim sameHost = byHost.computeIfAbsent(route.host(), _ -> claim);
    if (!sameName.service().equals(claim.service())) {
      problems.error(
          claim.at(),
          "route %s is already used by %s; use another host or path"
              .formatted(Strings.oneLine(route.name()), sameName.describe(claim.at())));
    } else if (!sameHost.service().equals(claim.service()) && !sameHost.route().hasSameTls(route)) {
      problems.error(
          claim.at(),
          ("a route for %s must have the same 'tls', 'tls_certificate' and 'tls_key' as that of %s,"
                  + " because a host has one certificate")
              .formatted(route.host(), sameHost.describe(claim.at())));
    }
  }

  private void checkPort(Route route, List<PublishedPort> ports, Position at) {
    if (route.port() == 0 || ports.stream().anyMatch(port -> port.target() == route.port())) {
      return;
    }
    ports.stream()
        .filter(port -> port.published() == route.port())
        .findFirst()
        .ifPresent(port ->
            problems.warning(
                at,
                ("%s is a published port, but a route needs the port on which the container"
                        + " listens; did you mean %s?")
                    .formatted(port.published(), port.target())));
  }

  private void checkPasswordFile(@Nullable FileReference secret, Position at) {
    @Nullable Bytes content = secret == null ? null : unchecked.remove(secret.name());
    // The content of an external secret is empty, and only a manager can decrypt a file.
    if (content == null || content.length() == 0 || EncryptedFormat.of(content).isPresent()) {
      return;
    }
    try {
      PasswordFile.parse(content);
    } catch (IllegalArgumentException e) {
      problems.error(at, "the 'basic_auth' secret is not a valid password file: " + e.getMessage());
    }
  }
}
