package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.dns.ResolvConf;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Supplies the external DNS servers that the Docker Engine configures for its containers. */
final class HostNameServers implements Supplier<List<Ipv4>> {
  /**
   * The file that Docker reads when /etc/resolv.conf lists only systemd-resolved. See
   * resolved.conf(5).
   */
  private static final Path SYSTEMD_RESOLV_CONF = Path.of("/run/systemd/resolve/resolv.conf");

  private final ResolvConf host = new ResolvConf(ResolvConf.HOST_PATH);
  private final ResolvConf systemd = new ResolvConf(SYSTEMD_RESOLV_CONF);

  @Override
  public List<Ipv4> get() {
    return Stream.concat(
            host.get().stream(),
            Files.exists(SYSTEMD_RESOLV_CONF) ? systemd.get().stream() : Stream.of())
        .map(InetSocketAddress::getAddress)
        .filter(address -> !address.isLoopbackAddress())
        .flatMap(address -> Ipv4.tryParse(address.getHostAddress()).stream())
        .distinct()
        .toList();
  }
}
