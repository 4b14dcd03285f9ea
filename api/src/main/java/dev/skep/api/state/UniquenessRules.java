package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.index.AddressBlock;
import dev.skep.api.state.index.Indexes;
import dev.skep.api.state.index.PortIndex;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Enforces that names, routing mesh ports, routes, subnets, and floating addresses each have a
 * single owner. The methods return a description of the conflict, or null if there is none.
 *
 * @param draft the state to check against
 */
record UniquenessRules(StateDraft draft) {

  /**
   * Checks that no other resource uses this resource's name, ports, or subnets. Returns the
   * conflict, or null if there is none.
   */
  @Nullable String check(Resource resource) {
    Indexes.@Nullable NameKey key = Indexes.nameOf(resource);
    if (key != null && isOwnedByOther(draft.idByName(key.kind(), key.name()), resource.id())) {
      return "name conflicts with an existing object: %s %s already exists"
          .formatted(key.kind().displayName(), key.name());
    }
    return switch (resource) {
      case Service service when !service.isRemoving() ->
          checkPorts(service, draft.specOf(service.revision()));
      case Network network -> checkSubnets(network.meta().name(), network.cidrs());
      default -> null;
    };
  }

  /**
   * Checks that no other service uses this service's routing mesh ports. Returns the conflict, or
   * null if there is none.
   */
  @Nullable String checkPorts(Service service, ServiceSpec spec) {
    return PortIndex.ingress(service, spec)
        .filter(port -> isOwnedByOther(draft.ingressPortOwner(port), service.id()))
        .findFirst()
        .map(port -> "port '" + port.number() + "' is already in use by " + describeOwner(port))
        .orElse(null);
  }

  /**
   * Checks that a network's subnets do not overlap those of another network. Returns the conflict,
   * or null if there is none.
   */
  @Nullable String checkSubnets(String network, List<Cidr> blocks) {
    return blocks.stream()
        .flatMap(block ->
            draft.networkIndex().findOverlap(block, network).stream()
                .map(other -> AddressBlock.overlapMessage(network, block, other)))
        .findFirst()
        .orElse(null);
  }

  /**
   * Checks the routes and floating addresses that a transaction has written. Returns the conflict,
   * or null if there is none. It runs after the last mutation, so that their owners can swap them.
   */
  @Nullable String checkWritten(List<Mutation> applied) {
    for (Mutation mutation : applied) {
      Optional<String> conflict =
          switch (mutation) {
            case Mutation.Put(Service written) -> findRouteConflict(written);
            case Mutation.Put(FloatingAddress written) -> findAddressConflict(written);
            default -> Optional.empty();
          };
      if (conflict.isPresent()) {
        return conflict.get();
      }
    }
    return null;
  }

  private Optional<String> findRouteConflict(Service written) {
    return draft.findService(written.id()).filter(service -> !service.isRemoving()).stream()
        .flatMap(service -> ServiceRoute.of(service.id(), draft.specOf(service.revision())))
        .flatMap(entry -> entry.findConflict(draft.routes(entry.route().host())).stream())
        .findFirst();
  }

  /** Admission cannot require that no other floating address is created in the meantime. */
  private Optional<String> findAddressConflict(FloatingAddress written) {
    String address = written.spec().address();
    return draft
        .all(Kind.FLOATINGADDRESS)
        .map(FloatingAddress.class::cast)
        .filter(it -> !it.id().equals(written.id()))
        .filter(it ->
            it.routerId() == written.routerId()
                || (!address.isEmpty() && it.spec().address().equals(address)))
        .findAny()
        .map(_ ->
            "floating address %s conflicts with one that was just created; try again"
                .formatted(written.meta().name()));
  }

  private String describeOwner(Node.Port port) {
    Id owner = draft.ingressPortOwner(port).orElseThrow();
    String name = draft.find(Kind.SERVICE, owner).map(r -> r.meta().name()).orElse("");
    return "service '" + name + "' (" + owner + ") as an ingress port";
  }

  private static boolean isOwnedByOther(Optional<Id> holder, Id self) {
    return holder.isPresent() && !holder.get().equals(self);
  }
}
