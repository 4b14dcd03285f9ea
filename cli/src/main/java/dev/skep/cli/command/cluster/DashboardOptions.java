package dev.skep.cli.command.cluster;

import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.SwarmUpdateRequest;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code skep swarm update} that make the managers serve the dashboard. */
final class DashboardOptions {
  @Option(
      names = "--dashboard",
      description =
          "Serve the dashboard over HTTPS on every manager, and print its addresses. To turn it off, use --dashboard=false")
  private @Nullable Boolean enabled;

  @Option(
      names = "--dashboard-port",
      paramLabel = "PORT",
      description = "Port of the dashboard (initially 2443)")
  private @Nullable Integer port;

  @Option(
      names = "--dashboard-host",
      paramLabel = "NAME",
      description =
          "DNS name or IPv4 address that browsers use for the dashboard (can be repeated; replaces the current names)")
  private @Nullable List<String> hosts;

  @Option(
      names = "--dashboard-cert",
      paramLabel = "SECRET",
      description =
          "Secret with your PEM certificate chain for the dashboard, or \"\" to use the cluster's CA")
  private @Nullable String certificate;

  @Option(
      names = "--dashboard-key",
      paramLabel = "SECRET",
      description = "Secret with the certificate's private key (default: the certificate's secret)")
  private @Nullable String key;

  /** Returns the requested change, or empty without options. Each option implies the first. */
  Optional<SwarmUpdateRequest.Dashboard> change() {
    boolean hasSettings = Stream.of(port, hosts, certificate, key).anyMatch(Objects::nonNull);
    if (enabled == null && !hasSettings) {
      return Optional.empty();
    }
    boolean isOn = enabled == null || enabled;
    if (!isOn && hasSettings) {
      throw CliException.usage("--dashboard=false cannot be combined with other dashboard options");
    }
    List<String> names =
        hosts == null
            ? null
            : hosts.stream()
                .filter(host -> !host.isEmpty())
                .map(host -> host.toLowerCase(Locale.ROOT))
                .distinct()
                .toList();
    return Optional.of(new SwarmUpdateRequest.Dashboard(isOn, port, names, certificate, key));
  }

  /**
   * Prints the addresses and problems of the dashboard.
   *
   * @throws CliException if a manager cannot serve it, or if none has confirmed that it does
   */
  static void report(List<DashboardView> managers, Invocation invocation) {
    List<String> urls = managers.stream().flatMap(it -> it.urls().stream()).distinct().toList();
    if (!urls.isEmpty()) {
      invocation.out().println("The dashboard is at:");
      urls.forEach(url -> invocation.out().println("  " + url));
      invocation
          .out()
          .println(
              "Sign in with a token from 'skep token create'. Your firewall must allow the port.");
    }
    invocation.out().flush();
    managers.stream()
        .map(DashboardView::health)
        .filter(health -> !health.is(HealthView.HEALTHY))
        .map(HealthView::message)
        .distinct()
        .forEach(message -> invocation.printNotice("warning: " + message));
    if (urls.isEmpty()
        || managers.stream()
            .anyMatch(it -> it.urls().isEmpty() && it.health().is(HealthView.DEGRADED))) {
      throw new CliException(
          ExitCode.NOT_CONVERGED,
          "the setting was saved, but not every manager serves the dashboard. The managers keep"
              + " trying; to follow them, run 'skep status'");
    }
  }
}
