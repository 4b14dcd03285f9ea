package dev.skep.api.model;

import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The settings with which every manager serves the dashboard over HTTPS.
 *
 * @param port the TCP port, or 0 in {@link #OFF}
 * @param hosts the DNS names and IPv4 addresses that browsers use, besides the managers' advertised
 *     addresses
 * @param tlsCertificate the name of the secret with the user's PEM certificate chain, or empty for
 *     a certificate from the cluster's CA
 * @param tlsKey the name of the secret with the private key, or empty if it is in the same secret
 */
public record DashboardSpec(int port, List<String> hosts, String tlsCertificate, String tlsKey) {
  /** The setting of a cluster whose managers do not serve the dashboard. */
  public static final DashboardSpec OFF = new DashboardSpec(0, List.of(), "", "");

  /** The default port. It differs from that of {@code skep dashboard}, so that both can run. */
  public static final int DEFAULT_PORT = 2_443;

  /** Maximum number of hosts, which allows for a name and an address for each of seven managers. */
  public static final int MAX_HOSTS = 16;

  private static final String LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";
  private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
  private static final String HOST =
      "(?=.{1,253}$)(?:" + LABEL + "\\.)*(?=[a-z])" + LABEL + "|(?:" + OCTET + "\\.){3}" + OCTET;

  public DashboardSpec {
    hosts = Immutable.list(hosts);
    tlsCertificate = Immutable.string(tlsCertificate);
    tlsKey = Immutable.string(tlsKey);
  }

  /** Returns whether the managers serve the dashboard. */
  public boolean enabled() {
    return port != 0;
  }

  /** Returns the names of the secrets: none, one with the chain and the key, or one for each. */
  public List<String> secrets() {
    return Stream.of(tlsCertificate, tlsKey).filter(name -> !name.isEmpty()).distinct().toList();
  }

  /** Returns an error message if the settings of an enabled dashboard are invalid. */
  public Optional<String> findProblem() {
    if (port < 1 || port > 65_535) {
      return Optional.of("invalid dashboard port " + port + ": use a port from 1 to 65535");
    } else if (port >= PublishedPort.FIRST_DYNAMIC_PORT
        && port <= PublishedPort.LAST_DYNAMIC_PORT) {
      return Optional.of(
          "the dashboard cannot use port %d, because ports %d to %d are assigned to services; use a different port"
              .formatted(port, PublishedPort.FIRST_DYNAMIC_PORT, PublishedPort.LAST_DYNAMIC_PORT));
    } else if (hosts.size() > MAX_HOSTS) {
      return Optional.of("the dashboard can have at most " + MAX_HOSTS + " hosts");
    } else if (tlsCertificate.isEmpty() && !tlsKey.isEmpty()) {
      return Optional.of("the dashboard has a key without a certificate; specify both or neither");
    } else if (!tlsCertificate.isEmpty() && hosts.isEmpty()) {
      return Optional.of("specify the dashboard host for which your certificate is valid");
    }
    return hosts.stream()
        .filter(host -> !Pattern.matches(HOST, host))
        .findFirst()
        .map(host ->
            "invalid dashboard host '%s': use a lowercase DNS name or an IPv4 address, without a scheme or port"
                .formatted(host));
  }

  /** Returns all settings in one line, for diffs and events. */
  public String describe() {
    return enabled()
        ? "port "
            + port
            + (hosts.isEmpty() ? "" : ", hosts " + String.join(" ", hosts))
            + (tlsCertificate.isEmpty() ? "" : ", certificate " + tlsCertificate)
            + (tlsKey.isEmpty() ? "" : ", key " + tlsKey)
        : "off";
  }
}
