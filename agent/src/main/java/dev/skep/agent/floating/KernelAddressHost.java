package dev.skep.agent.floating;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.net.host.AddressProbe;
import dev.skep.net.host.HostInterfaces;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.vrrp.AddressElection;
import dev.skep.net.vrrp.Keepalived;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds floating addresses in this process's network namespace, with keepalived.
 *
 * @param directory the directory for keepalived's files, on a tmpfs
 */
public record KernelAddressHost(Path directory) implements AddressHost {
  /**
   * The time for keepalived to delete an address after its marker. In between, an address that was
   * never renewed looks like one that the administrator has configured.
   */
  private static final Duration RELEASE_TIME = Duration.ofMillis(100);

  @Override
  public AddressElection election(AddressElection.Listener listener) {
    return new Keepalived(NetworkNamespace.CURRENT, directory, listener);
  }

  @Override
  public Function<AssignedAddress, Binding> inspect() {
    HostInterfaces host = HostInterfaces.read(NetworkNamespace.CURRENT);
    @Nullable Reason missing = Keepalived.isInstalled() ? null : ReasonCode.KEEPALIVED_MISSING.of();
    return assigned -> {
      if (assigned.address().isEmpty()) {
        return new Binding(
            "", missing, true, List.of(), host.ownAddresses(assigned.interfaceName()));
      }
      InetAddress address = InetAddress.ofLiteral(assigned.address());
      HostInterfaces.Selection selection =
          host.select(address, assigned.interfaceName(), assigned.hasHook());
      if (selection.problem() == HostInterfaces.Problem.CONFIGURED) {
        LockSupport.parkNanos(RELEASE_TIME.toNanos());
        selection =
            HostInterfaces.read(NetworkNamespace.CURRENT)
                .select(address, assigned.interfaceName(), assigned.hasHook());
      }
      String name = selection.interfaceName();
      return new Binding(
          name,
          selection.problem() == null ? missing : describe(selection.problem(), assigned, name),
          host.floatingAddresses().contains(address),
          host.hardwareAddresses(),
          assigned.hasHook() ? host.ownAddresses(name) : List.of());
    };
  }

  private static Reason describe(
      HostInterfaces.Problem problem, AssignedAddress assigned, String selected) {
    return switch (problem) {
      case NO_SUCH_INTERFACE -> ReasonCode.ADDRESS_INTERFACE_MISSING.of(assigned.interfaceName());
      case NOT_ON_NETWORK -> ReasonCode.ADDRESS_NOT_ON_NETWORK.of(assigned.address());
      case LINK_DOWN -> ReasonCode.ADDRESS_LINK_DOWN.of(selected);
      case CONFIGURED -> ReasonCode.ADDRESS_CONFIGURED_ON_HOST.of(assigned.address(), selected);
    };
  }

  @Override
  public Set<String> probe(AssignedAddress address, String interfaceName)
      throws InterruptedException {
    return AddressProbe.run(
        NetworkNamespace.CURRENT,
        interfaceName,
        InetAddress.ofLiteral(address.address()),
        address.hasHook());
  }
}
