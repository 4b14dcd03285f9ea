package dev.skep.admission.network;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Ownership;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Admission rules for networks that are created or removed individually instead of through a stack
 * file. The rules and messages follow Docker Swarm.
 */
public final class NetworkAdmission {
  private NetworkAdmission() {}

  /** Creates a network that does not belong to a stack. */
  public static AdmittedRequest create(
      ClusterState state, Request request, DesiredNetwork desired) {
    checkName(state, desired.name());

    checkIngress(desired);
    TransactionBuilder tx = new TransactionBuilder(request, "network create");
    SubnetRules.check(state, tx, desired.name(), desired.spec());
    EncryptionRules.checkNetwork(state, desired.name(), desired.spec());
    Metadata meta = tx.newMetadata(Kind.NETWORK, desired.name(), desired.labels());
    Network network = new Network(meta, desired.spec());
    tx.create(network);
    return tx.event(network, EventReason.NETWORK_CREATED, "created").build();
  }

  private static void checkName(ClusterState state, String name) {
    NameRules.validateObjectName(name)
        .ifPresent(problem -> {
          throw Rejection.invalid(
              name.length() > NameRules.MAX_OBJECT_NAME_LENGTH
                  ? "name must be " + NameRules.MAX_OBJECT_NAME_LENGTH + " characters or fewer"
                  : "name must be valid as a DNS name component",
              "The network " + problem + ".");
        });
    if (name.equals(Network.INGRESS)) {
      state
          .idByName(Kind.NETWORK, name)
          .ifPresent(id -> {
            throw Rejection.alreadyExists("ingress network (" + id + ") is already present");
          });
    }
    if (Network.PREDEFINED.contains(name) || state.idByName(Kind.NETWORK, name).isPresent()) {
      throw Rejection.networkExists(name);
    }
  }

  /**
   * Validates the ingress network. The cluster normally creates it automatically; users create it
   * only to choose its subnet.
   */
  private static void checkIngress(DesiredNetwork desired) {
    if (desired.name().equals(Network.INGRESS)
        && (desired.spec().attachable() || desired.spec().internal())) {
      throw Rejection.invalid(
          "network ingress is reserved for published ports and cannot be attachable or internal");
    }
  }

  /** Removes a network. The request is rejected if the network is in use. */
  public static AdmittedRequest remove(ClusterState state, Request request, String reference) {
    Network network = ObjectLookup.network(state, reference);
    checkNoServiceAttached(state, network);
    findTaskUsage(state, network)
        .or(() -> ResourceReferences.in(state).checkDeletion(network))
        .ifPresent(message -> {
          throw ResourceReferences.in(state).isBeingReleased(network)
              ? Rejection.temporary(message)
              : Rejection.failedPrecondition(message);
        });
    Ownership.checkNotOwned(state, network);
    TransactionBuilder tx = new TransactionBuilder(request, "network rm");
    tx.delete(network);
    return tx.event(network, EventReason.NETWORK_REMOVED, "removed").build();
  }

  /**
   * Rejects the removal with Swarm's message if a service that is not being removed uses the
   * network.
   */
  private static void checkNoServiceAttached(ClusterState state, Network network) {
    String name = network.meta().name();
    List<Service> attached =
        state
            .activeServices()
            .filter(service ->
                state.spec(service.id()).filter(spec -> isAttachedTo(spec, name)).isPresent())
            .toList();
    if (attached.isEmpty()) {
      return;
    }
    Id first = Collections.min(attached.stream().map(Service::id).toList());
    List<String> names = attached.stream().map(service -> service.meta().name()).sorted().toList();
    throw Rejection.failedPrecondition(
        name.equals(Network.INGRESS)
            ? "ingress network cannot be removed because service " + first + " depends on it"
            : "network " + network.id() + " is in use by service " + first,
        "To remove network %s, first remove or update the services that use it: %s."
            .formatted(name, String.join(", ", names)));
  }

  /** Returns Swarm's error message if the network is used by a non-terminated task. */
  private static Optional<String> findTaskUsage(ClusterState state, Network network) {
    return state
        .tasks()
        .filter(task -> !task.state().isTerminal())
        .filter(task ->
            state
                .serviceRevision(task.revision())
                .filter(revision -> isAttachedTo(revision.spec(), network.meta().name()))
                .isPresent())
        .map(Task::id)
        .min(Comparator.naturalOrder())
        .map(id -> "network " + network.id() + " is in use by task " + id);
  }

  private static boolean isAttachedTo(ServiceSpec spec, String network) {
    return spec.addressedNetworks().contains(network);
  }
}
