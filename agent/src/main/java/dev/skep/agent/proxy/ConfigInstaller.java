package dev.skep.agent.proxy;

import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.ProxyService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks new configurations and replaces the main file. Not thread-safe. */
final class ConfigInstaller {
  /** The delay before a configuration that failed is tried again. */
  static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  private static final int MAX_ALERT_LENGTH = 600;
  private static final Pattern ALERT = Pattern.compile("\\[ALERT\\] *(?:\\([0-9]+\\))? *: *(.*)");

  private final ProxyHost host;
  private final ProxyLayout layout;
  private final ProxyDirectory directory;
  private String rejectedVersion = "";
  private String rejection = "";
  private long rejectedAtNanos;

  ConfigInstaller(ProxyHost host, ProxyLayout layout, ProxyDirectory directory) {
    this.host = host;
    this.layout = layout;
    this.directory = directory;
  }

  /**
   * Replaces the main file if every running proxy accepts the configuration.
   *
   * @return why the previous file was kept, or empty if it was replaced
   */
  Optional<String> install(RenderedConfig config, ServerSync servers)
      throws IOException, InterruptedException {
    if (config.version().equals(rejectedVersion)
        && System.nanoTime() - rejectedAtNanos < RETRY_DELAY.toNanos()) {
      return Optional.of(rejection);
    }
    Bytes text = Bytes.utf8(servers.withServers(config.text()));
    directory.add(config.files());
    directory.write(ProxyDirectory.CANDIDATE_FILE, text);
    try {
      Optional<String> alerts = check();
      if (alerts.isEmpty()) {
        directory.write(ProxyService.CONFIG_FILE, text);
        return Optional.empty();
      }
      if (alerts.get().isEmpty()) {
        // The check reports no error if it is killed because its container stops.
        return Optional.of("cannot check the proxy's new configuration: 'haproxy -c' failed");
      }
      rejection =
          "the proxy rejected its new configuration and continues with the previous routes and"
              + " certificates: %s; check that the image of the Ingress is HAProxy 3.2 or later"
                  .formatted(alerts.get());
    } catch (RuntimeFailure.Rejected e) {
      // A container has just exited, so the next attempt does not need a delay.
      return Optional.of(describe(e));
    } catch (RuntimeFailure e) {
      rejection = describe(e);
    }
    rejectedVersion = config.version();
    rejectedAtNanos = System.nanoTime();
    return Optional.of(rejection);
  }

  private static String describe(RuntimeFailure failure) {
    return "cannot check the proxy's new configuration: " + failure.message();
  }

  private Optional<String> check() throws RuntimeFailure, InterruptedException {
    List<String> command =
        List.of("haproxy", "-c", "-f", layout.path(ProxyDirectory.CANDIDATE_FILE));
    for (ContainerSummary container : host.containers()) {
      if (container.phase() == ContainerSummary.Phase.RUNNING) {
        Optional<String> output = host.execute(container.handle(), command);
        if (output.isPresent()) {
          return Optional.of(alerts(output.get()));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the errors in HAProxy's output, without password hashes and digests of keys. */
  static String alerts(String output) {
    String alerts =
        ALERT
            .matcher(output)
            .results()
            .map(match -> match.group(1).strip())
            .collect(Collectors.joining(" "))
            .replaceAll("\\$[^\\s']+|[0-9a-f]{64}", "***")
            .replaceAll("[^ -~]", "?");
    return alerts.substring(0, Math.min(alerts.length(), MAX_ALERT_LENGTH));
  }
}
