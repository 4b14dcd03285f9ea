package dev.skep.controllers.network;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the names of a service that its own health check connects to. A name counts only where a
 * command expects a host, because services are often named after their program or its user, as in
 * {@code consul members} and {@code pg_isready -U postgres}.
 */
final class HealthCheckHosts {
  /** Limits the cost of a search. Real commands have a few hundred characters. */
  private static final int MAX_LENGTH = 16_384;

  private static final String HOST = "([a-z0-9_][a-z0-9_.-]*+)";
  private static final String WORD_START = "(?<![^\\s\"'=(,])";

  private static final List<Pattern> HOST_POSITIONS =
      List.of(
          // http://api/healthz, redis://:password@api, and /dev/tcp/api/80
          Pattern.compile("(?:://|@|/dev/(?:tcp|udp)/)" + HOST + "(?!:[^\\s/@]{0,256}@|@)"),
          // api:8080, api:$PORT, and api/healthz
          Pattern.compile(WORD_START + HOST + "(?::[0-9$]|/)"),
          // -h db, -hdb, --host db, --hostname=db, and PGHOST=db
          Pattern.compile("(?:(?<!\\S)-h\\s*|-host(?:name)?\\s+|host(?:name)?=)[\"']?" + HOST),
          // The arguments of programs that accept a host without an option.
          Pattern.compile(
              "(?<=[\\s\"'])(?<=\\b(?:curl|wget|nc|ncat|telnet)\\s[^;|&]{0,100})" + HOST));

  private static final Pattern VARIABLE =
      Pattern.compile("\\$(?:\\{(\\w+)(?::?-([^}]{0,256}))?}|(\\w+))");

  private HealthCheckHosts() {}

  /**
   * Returns the service name and aliases that the health or readiness check uses as a host, in
   * lowercase and sorted. The result is empty if the spec has no such command.
   */
  static List<String> ownNames(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    ContainerSpec.HealthCheck check = container.healthCheck();
    List<String> test = new ArrayList<>(check == null ? List.of() : check.test());
    if (container.readiness() != null) {
      test.add(";");
      test.addAll(container.readiness().test());
    }
    if (test.isEmpty()) {
      return List.of();
    }
    Set<String> hosts = hosts(expand(String.join(" ", test), container.env()));
    List<String> names = new ArrayList<>(List.of(spec.name()));
    spec.task().networks().forEach(attachment -> names.addAll(attachment.aliases()));
    return names.stream()
        .map(HealthCheckHosts::lowercase)
        .filter(name ->
            hosts.contains(name)
                || spec.addressedNetworks().stream()
                    .anyMatch(network -> hosts.contains(name + "." + lowercase(network))))
        .distinct()
        .sorted()
        .toList();
  }

  private static Set<String> hosts(String command) {
    Set<String> hosts = new HashSet<>();
    for (Pattern position : HOST_POSITIONS) {
      position
          .matcher(lowercase(command))
          .results()
          .forEach(match -> hosts.add(match.group(1).replaceFirst("\\.$", "")));
    }
    return hosts;
  }

  /** Replaces the variables that the spec sets or that have a default, as the shell would. */
  private static String expand(String command, List<String> env) {
    Map<String, String> values = new HashMap<>();
    for (String entry : env) {
      String[] parts = entry.split("=", 2);
      values.put(parts[0], parts.length == 2 ? parts[1] : "");
    }
    StringBuilder expanded = new StringBuilder();
    Matcher variable = VARIABLE.matcher(command);
    while (expanded.length() < MAX_LENGTH && variable.find()) {
      String name = variable.group(1) != null ? variable.group(1) : variable.group(3);
      String fallback = variable.group(2) != null ? variable.group(2) : variable.group();
      variable.appendReplacement(
          expanded, Matcher.quoteReplacement(values.getOrDefault(name, fallback)));
    }
    variable.appendTail(expanded);
    return expanded.substring(0, Math.min(expanded.length(), MAX_LENGTH));
  }

  private static String lowercase(String text) {
    return text.toLowerCase(Locale.ROOT);
  }
}
