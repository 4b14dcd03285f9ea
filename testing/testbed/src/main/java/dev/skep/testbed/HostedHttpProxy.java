package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Squid on a test bed host, as the only route to that host's other TCP ports. It resolves names
 * with the host's /etc/hosts file, which it reads once. It stops with the host.
 */
public record HostedHttpProxy(Host host) {
  private static final int PORT = 3128;
  private static final int LOG_LINES = 10;

  private static final String CONFIG =
      """
      http_port %s:%d
      http_access allow all
      cache deny all
      pinger_enable off
      visible_hostname proxy
      logformat short %%>Hs %%rm %%ru
      access_log stdio:/run/squid/access.log short
      cache_log /run/squid/cache.log
      """;

  /** Starts the proxy, and rejects the direct connections of the given clients. */
  public static HostedHttpProxy start(Host host, List<Host> clients) {
    Prerequisites.ensureForHttpProxy();
    Path config = host.directory().resolve("squid.conf");
    TestBedDirectory.write(config, CONFIG.formatted(host.address(), PORT));
    // Squid's shared memory would otherwise outlive the test bed.
    host.exec("sh", "-ec", "mount -t tmpfs tmpfs /dev/shm; install -d -o proxy /run/squid")
        .orThrow();
    HostProcess squid = host.start(ProcessSpec.of("squid", "squid", "-N", "-f", config.toString()));
    if (!Wait.until(
        Command.DEFAULT_TIMEOUT, () -> host.exec("ss", "-ltn").stdout().contains(":" + PORT))) {
      throw new TestBedException("Squid failed to start:\n" + squid.logTail(LOG_LINES));
    }
    host.exec(
            "nft",
            "table ip squid { chain in { type filter hook input priority 0; ip saddr { %s } tcp flags == syn tcp dport != %d reject; }; }"
                .formatted(
                    clients.stream().map(Host::address).collect(Collectors.joining(",")), PORT))
        .orThrow();
    return new HostedHttpProxy(host);
  }

  /** Returns the environment variables that select this proxy for all destinations. */
  public Map<String, String> environment() {
    String url = "http://%s:%d".formatted(host.address(), PORT);
    return Map.of("HTTP_PROXY", url, "HTTPS_PROXY", url);
  }

  /** Returns the finished requests as {@code STATUS METHOD URL}. */
  public List<String> requests() {
    return TestBedDirectory.read(host.runDirectory().resolve("squid/access.log"))
        .orElse("")
        .lines()
        .toList();
  }
}
