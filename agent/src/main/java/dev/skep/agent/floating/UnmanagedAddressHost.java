package dev.skep.agent.floating;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.net.vrrp.AddressElection;
import dev.skep.net.vrrp.VrrpInstance;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** See {@link AddressHost#NONE}. */
final class UnmanagedAddressHost implements AddressHost, AddressElection {
  @Override
  public AddressElection election(Listener listener) {
    return this;
  }

  @Override
  public Function<AssignedAddress, Binding> inspect() {
    Reason problem = ReasonCode.ADDRESS_NETWORK_FAILED.of("skepd does not configure this host");
    return _ -> new Binding("", problem, false, List.of(), List.of());
  }

  @Override
  public Set<String> probe(AssignedAddress address, String interfaceName) {
    return Set.of();
  }

  @Override
  public void apply(List<VrrpInstance> instances) {}

  @Override
  public Set<Integer> held() {
    return Set.of();
  }

  @Override
  public Optional<String> error(int routerId) {
    return Optional.empty();
  }

  @Override
  public Set<Integer> joined() {
    return Set.of();
  }

  @Override
  public void close() {}
}
