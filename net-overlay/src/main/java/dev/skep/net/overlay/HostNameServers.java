package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.dns.ResolvConf;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Supplies the external DNS servers that the Docker Engine configures for its containers. */
public final class HostNameServers implements Supplier<List<Ipv4>> {
  /**
   * The file that Docker reads when /etc/resolv.conf lists only systemd-resolved. See
   * resolved.conf(5).
   */
  private static final Path SYSTEMD_RESOLV_CONF = Path.of("/run/systemd/resolve/resolv.conf");

  private final ResolvConf host = new ResolvConf(ResolvConf.HOST_PATH);
  private final ResolvConf systemd = new ResolvConf(SYSTEMD_RESOLV_CONF);
  private final ResolvConf engine;

  /**
   * Creates a supplier that follows the changes of all files.
   *
   * @param engineServers an optional resolv.conf(5) file with the engine's {@code dns} setting
   */
  public HostNameServers(Path engineServers) {
    this.engine = new ResolvConf(engineServers);
  }

  @Override
  public List<Ipv4> get() {
    return Stream.of(engine.getIfExists(), host.get(), systemd.getIfExists())
        .flatMap(List::stream)
        .map(InetSocketAddress::getAddress)
        .filter(address -> !address.isLoopbackAddress())
        .flatMap(address -> Ipv4.tryParse(address.getHostAddress()).stream())
        .distinct()
        .toList();
  }
}
