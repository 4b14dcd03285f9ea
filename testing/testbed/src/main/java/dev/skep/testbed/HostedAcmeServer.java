package dev.skep.testbed;

import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Pebble, an ACME server for tests, on a test bed host. It validates HTTP-01 challenges on port 80,
 * and resolves names with the host's /etc/hosts file.
 */
public final class HostedAcmeServer implements AutoCloseable {
  private static final int PORT = 14000;
  private static final int MANAGEMENT_PORT = 15000;
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final int LOG_LINES = 10;

  private final Host host;
  private final HostProcess process;

  private HostedAcmeServer(Host host, HostProcess process) {
    this.host = host;
    this.process = process;
  }

  /**
   * Starts the server with a new CA, and waits until it responds.
   *
   * @param lifetime the lifetime of the certificates that it issues
   * @param settings additional environment variables of Pebble
   * @param flags additional flags of Pebble, such as {@code -dnsserver=ADDRESS:PORT}
   */
  public static HostedAcmeServer start(
      Host host, Duration lifetime, Map<String, String> settings, String... flags) {
    Prerequisites.ensureForAcmeServer();
    String script =
        """
        cd "$0"; rm -f log/pebble.log
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble \\
          -addext "subjectAltName=IP:$1" -keyout pebble.key -out pebble.crt
        """;
    host.exec("sh", "-ec", script, host.directory().toString(), host.address()).orThrow();
    Path config = host.directory().resolve("pebble.json");
    TestBedDirectory.write(
        config,
        """
        {"pebble": {
          "listenAddress": "%1$s:%2$d", "managementListenAddress": "%1$s:%3$d",
          "certificate": "%4$s/pebble.crt", "privateKey": "%4$s/pebble.key",
          "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": %5$d}}
        """
            .formatted(
                host.address(), PORT, MANAGEMENT_PORT, host.directory(), lifetime.toSeconds()));
    List<String> command = new ArrayList<>(List.of("pebble", "-config", config.toString()));
    command.addAll(List.of(flags));
    ProcessSpec spec =
        ProcessSpec.of("pebble", command)
            .env("PEBBLE_VA_NOSLEEP", "1")
            // Every order needs a new challenge.
            .env("PEBBLE_AUTHZREUSE", "0");
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      spec = spec.env(setting.getKey(), setting.getValue());
    }
    HostedAcmeServer server = new HostedAcmeServer(host, host.start(spec));
    if (!Wait.until(START_TIMEOUT, () -> !server.get(server.directory()).isEmpty())) {
      throw new TestBedException("Pebble failed to start:\n" + server.process.logTail(LOG_LINES));
    }
    return server;
  }

  /** Returns the URL of the ACME directory. */
  public String directory() {
    return "https://%s:%d/dir".formatted(host.address(), PORT);
  }

  /** Returns the PEM certificate that verifies the server itself. */
  public String serverCertificate() {
    return TestBedDirectory.read(host.directory().resolve("pebble.crt")).orElseThrow();
  }

  /** Returns the PEM root certificate that verifies the issued certificates. */
  public String root() {
    return get("https://%s:%d/roots/0".formatted(host.address(), MANAGEMENT_PORT));
  }

  /** Returns the number of orders that the server has accepted. */
  public long orders() {
    return countLogLines("Added order ");
  }

  /** Returns the number of challenges that the server has started to validate. */
  public long validations() {
    return countLogLines("Pulled a task from the Tasks queue");
  }

  /** Drops the server's validation requests, which it retransmits for about ten seconds. */
  public void blockValidation() {
    host.exec(
            "nft",
            "table ip acme { chain out { type filter hook output priority 0; tcp dport 80 drop; }; }")
        .orThrow();
  }

  /** Reverts {@link #blockValidation()}. */
  public void unblockValidation() {
    host.exec("nft", "delete table ip acme").orThrow();
  }

  private long countLogLines(String text) {
    return TestBedDirectory.read(process.log())
        .orElseThrow()
        .lines()
        .filter(line -> line.contains(text))
        .count();
  }

  private String get(String url) {
    String ca = host.directory().resolve("pebble.crt").toString();
    return host.exec("curl", "--silent", "--fail", "--noproxy", "*", "--cacert", ca, url).stdout();
  }

  /** Stops the server. This method is idempotent. */
  @Override
  public void close() {
    if (process.isAlive()) {
      process.kill();
    }
  }
}
