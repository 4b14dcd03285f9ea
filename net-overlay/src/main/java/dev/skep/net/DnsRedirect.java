package dev.skep.net;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.dns.ResolvConf;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Nftables;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import dev.skep.net.nftables.TableCache;
import dev.skep.net.nftables.TableEdit;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Enables service discovery for standalone containers. Docker's embedded resolver forwards their
 * queries to the host's DNS servers, using the container's address as the source. This class
 * redirects those queries to the gateway of the container's network, where the node's DNS server
 * listens. Queries to other servers are not affected.
 *
 * <p>Queries to a DNS server on the host itself cannot be redirected, because the engine sends them
 * instead of the container.
 *
 * <p>Not thread-safe. The calling thread must be in the network namespace that contains the
 * bridges.
 */
public final class DnsRedirect {
  private static final String TABLE = "skep-dns";
  private static final String SERVERS = "servers";

  /**
   * Priority of the nftables chain. It must run before the published ports chain (priority -101),
   * because a service may publish port 53.
   */
  private static final int PRIORITY = -102;

  /**
   * The file that Docker reads when /etc/resolv.conf lists only systemd-resolved. See
   * resolved.conf(5).
   */
  private static final Path SYSTEMD_RESOLV_CONF = Path.of("/run/systemd/resolve/resolv.conf");

  private final Supplier<List<InetSocketAddress>> servers;
  private final TableCache rules = new TableCache(new Nftables(), TABLE);

  /**
   * Creates a DNS redirect that installs no rules until {@link #update} is called.
   *
   * @param servers supplies the DNS servers that the engine configures for its containers
   */
  public DnsRedirect(Supplier<List<InetSocketAddress>> servers) {
    this.servers = servers;
  }

  /** Creates a redirect for containers that use this host's DNS servers. */
  public static DnsRedirect forLocalHost() {
    ResolvConf hostConf = new ResolvConf(ResolvConf.HOST_PATH);
    ResolvConf systemdConf = new ResolvConf(SYSTEMD_RESOLV_CONF);
    return new DnsRedirect(() ->
        Stream.concat(
                hostConf.get().stream(),
                Files.exists(SYSTEMD_RESOLV_CONF) ? systemdConf.get().stream() : Stream.of())
            .toList());
  }

  /** Updates the rules to redirect DNS queries from standalone containers on the given networks. */
  public void update(NodeNetworks networks) {
    Set<String> addresses =
        servers.get().stream()
            .map(InetSocketAddress::getAddress)
            .filter(Inet4Address.class::isInstance)
            .filter(address -> !address.isLoopbackAddress())
            .map(InetAddress::getHostAddress)
            .collect(Collectors.toSet());
    List<String> redirects = redirects(networks);
    Optional<KernelTable> actual = rules.read();
    if (redirects.isEmpty() || addresses.isEmpty()) {
      actual.ifPresent(any -> rules.remove());
      return;
    }
    Table desired =
        Table.empty(TABLE)
            .with(SERVERS, NamedSet.set("type ipv4_addr", addresses))
            .with(
                "prerouting",
                new Chain("type nat hook prerouting priority " + PRIORITY, redirects));
    TableEdit edit = TableEdit.between(actual, desired);
    if (edit.differences() > 0) {
      rules.apply(edit, desired);
    }
  }

  private static List<String> redirects(NodeNetworks networks) {
    List<String> redirects = new ArrayList<>();
    for (Overlay overlay : networks.overlays()) {
      @Nullable Cidr standaloneRange = overlay.standaloneBlock();
      if (standaloneRange != null) {
        Ipv4 gateway = overlay.subnets().getFirst().gateway();
        for (String protocol : List.of("udp", "tcp")) {
          redirects.add(
              "ip saddr %s ip daddr @%s %s dport 53 dnat to %s"
                  .formatted(standaloneRange, SERVERS, protocol, gateway));
        }
      }
    }
    return redirects;
  }
}
