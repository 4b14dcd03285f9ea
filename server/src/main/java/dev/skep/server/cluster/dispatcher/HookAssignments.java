package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddress.Hook;
import dev.skep.api.model.Node;
import dev.skep.api.model.Secret;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.wire.agent.AssignedHook;
import dev.skep.controllers.placement.AddressCandidates;
import dev.skep.server.cluster.store.Decryptor;
import dev.skep.server.cluster.store.SecretText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Determines the {@code onMove} hooks of each node. Only the candidates of a floating address get
 * its hook, which includes the secrets. Not thread-safe.
 */
final class HookAssignments {
  /**
   * Maximum size of a secret. It fits a cloud's key file, and keeps the largest possible set of
   * hooks within one session message.
   */
  private static final int MAX_SECRET_BYTES = 16 * 1024;

  private final Decryptor decryptor;

  /** The addresses with a hook, by candidate. All sessions share one evaluation per revision. */
  private final Map<Id, List<FloatingAddress>> addresses = new HashMap<>();

  private long revision = -1;

  HookAssignments(Decryptor decryptor) {
    this.decryptor = decryptor;
  }

  /** Returns whether a change, which has led to the given state, can affect a node's hooks. */
  static boolean isAffectedBy(Change change, ClusterState state) {
    return switch (change.resource()) {
      case FloatingAddress _ -> true;
      case Node _, Secret _, Cluster _ -> withHooks(state).findAny().isPresent();
      case null, default ->
          AddressCandidates.isAffectedBy(change) && withHooks(state).findAny().isPresent();
    };
  }

  /** Returns whether one of a node's hooks uses an image. */
  static boolean needsImage(ClusterState state, Id node, String image) {
    return withHooks(state)
        .filter(address -> hookOf(address).image().equals(image))
        .flatMap(address -> candidates(state, address))
        .anyMatch(node::equals);
  }

  List<AssignedHook> forNode(ClusterState state, Id node) {
    if (revision != state.revision().value()) {
      addresses.clear();
      for (FloatingAddress address : withHooks(state).toList()) {
        candidates(state, address)
            .forEach(id -> addresses.computeIfAbsent(id, _ -> new ArrayList<>()).add(address));
      }
      revision = state.revision().value();
    }
    return addresses.getOrDefault(node, List.of()).stream()
        .map(address -> assign(state, address, state.node(node).orElseThrow()))
        .toList();
  }

  private static Stream<FloatingAddress> withHooks(ClusterState state) {
    return state.floatingAddresses().filter(address -> address.spec().onMove() != null);
  }

  private static Hook hookOf(FloatingAddress address) {
    return Objects.requireNonNull(address.spec().onMove());
  }

  private static Stream<Id> candidates(ClusterState state, FloatingAddress address) {
    return AddressCandidates.of(state, address).nodes().stream().map(Node::id);
  }

  private AssignedHook assign(ClusterState state, FloatingAddress address, Node node) {
    Hook hook = hookOf(address);
    Map<String, String> secrets = new HashMap<>();
    List<AssignedHook.Login> logins = List.of();
    String error = "";
    try {
      logins = logins(state, hook.image());
      hook.secrets()
          .forEach((variable, name) -> secrets.put(variable, read(state, variable, name)));
    } catch (IllegalStateException e) {
      error = String.valueOf(e.getMessage());
    }
    return new AssignedHook(
        address.id(),
        AddressReports.versionOf(state, address),
        hook.image(),
        hook.command(),
        environment(address, node),
        secrets,
        logins,
        hook.timeout(),
        error);
  }

  private List<AssignedHook.Login> logins(ClusterState state, String image) {
    return RegistryLogin.candidates(
            image, List.of(), state.cluster().map(Cluster::logins).orElse(List.of()))
        .stream()
        .map(it -> new AssignedHook.Login(decryptor.decrypt(it.credentials()), it.describe()))
        .toList();
  }

  /** The error omits the secret's name, because users sometimes enter the credential instead. */
  private String read(ClusterState state, String variable, String name) {
    String subject = "the secret in onMove.secrets." + variable;
    Secret secret =
        state
            .idByName(Kind.SECRET, name)
            .flatMap(state::secret)
            .orElseThrow(() ->
                new IllegalStateException(
                    subject + " does not exist; create it with 'skep secret create'"));
    Bytes content = decryptor.decrypt(secret.versions().getLast());
    return SecretText.of(content)
        .filter(_ -> content.length() <= MAX_SECRET_BYTES)
        .orElseThrow(() ->
            new IllegalStateException(
                "%s must contain at most %d KiB of text in UTF-8"
                    .formatted(subject, MAX_SECRET_BYTES / 1024)));
  }

  private static Map<String, String> environment(FloatingAddress address, Node node) {
    Map<String, String> variables = new HashMap<>(hookOf(address).environment());
    Map<String, String> labels = new TreeMap<>(node.meta().labels());
    // The progress of a maintenance would otherwise restart the hook.
    labels.remove(Node.MAINTENANCE_LABEL);
    labels.forEach((key, value) ->
        variables.put(
            "SKEP_NODE_LABEL_" + key.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_"), value));
    String own = node.status().address();
    variables.put("SKEP_ADDRESS", address.spec().address());
    variables.put("SKEP_NODE_NAME", node.meta().name());
    variables.put("SKEP_NODE_ADDRESS", own);
    variables.put(AssignedHook.NODE_IPV4, Ipv4.tryParse(own).isPresent() ? own : "");
    variables.put(AssignedHook.NODE_IPV6, own.indexOf(':') >= 0 ? own : "");
    return variables;
  }
}
