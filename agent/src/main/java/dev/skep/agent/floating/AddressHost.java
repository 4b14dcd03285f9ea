package dev.skep.agent.floating;

import dev.skep.api.model.Reason;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.net.vrrp.AddressElection;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The operations that floating addresses need from the host. Calls may block briefly. */
public interface AddressHost {
  /** A host whose networking skep does not configure, and which therefore holds no address. */
  AddressHost NONE = new UnmanagedAddressHost();

  /**
   * The host's configuration for one address.
   *
   * @param interfaceName the interface that has or would get the address, or empty
   * @param problem why the host cannot hold the address, or null
   * @param configured whether the host has the address now, or needs none
   * @param hardwareAddresses the MAC addresses from which the host responds to probes
   * @param ownAddresses the host's permanent addresses, for the hook
   */
  record Binding(
      String interfaceName,
      @Nullable Reason problem,
      boolean configured,
      List<String> hardwareAddresses,
      List<InetAddress> ownAddresses) {}

  /** Returns the election, which is inactive until it has instances. */
  AddressElection election(AddressElection.Listener listener);

  /** Reads the host's configuration once, and returns a function that looks up addresses in it. */
  Function<AssignedAddress, Binding> inspect();

  /**
   * Returns the hardware addresses of the other machines that have an address.
   *
   * @throws dev.skep.net.netlink.KernelException if the probe cannot be sent
   */
  Set<String> probe(AssignedAddress address, String interfaceName) throws InterruptedException;
}
