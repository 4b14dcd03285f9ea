package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.CaView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ContextStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The nodes of a command's cluster, and their SSH addresses in the command's context. */
final class NodeInventory {
  static final String NOT_REACHED =
      "the node's host was not reached; list its SSH address, or list only the other nodes";

  private final ClientCommand command;

  /** The IDs of the nodes for which {@link #identity} has required more than a matching name. */
  private final Set<String> keyHolders = new HashSet<>();

  NodeInventory(ClientCommand command) {
    this.command = command;
  }

  /** Returns the nodes, as confirmed by the leader. */
  List<NodeView> nodes() {
    return command.daemon().list("/nodes?fresh=true", NodeView.class);
  }

  /**
   * Returns the saved address, or else the node's IP address with the command's SSH user and port.
   */
  DaemonHost.Ssh sshAddress(NodeView node) {
    return savedAddress(node)
        .orElseGet(
            () -> withSshDefaults(node.address().isEmpty() ? node.hostname() : node.address()));
  }

  private Optional<DaemonHost.Ssh> savedAddress(NodeView node) {
    return context().map(context -> context.nodes().get(node.hostname())).map(RemoteHost::parse);
  }

  private DaemonHost.Ssh withSshDefaults(String host) {
    // The cluster is not trusted to choose the arguments of ssh.
    DaemonHost.Ssh plain =
        RemoteHost.parse(host.matches("[0-9a-f]*(:[0-9a-f]*){2,}") ? "[" + host + "]" : host);
    return command.daemon().hosts().getFirst() instanceof DaemonHost.Ssh manager
        ? new DaemonHost.Ssh(manager.user(), plain.host(), manager.port(), plain.socket())
        : plain;
  }

  /** Resolves arguments that are node names, node IDs or SSH addresses. */
  List<DaemonHost.Ssh> sshAddresses(List<String> arguments, List<NodeView> nodes) {
    return arguments.stream()
        .map(argument ->
            find(argument, nodes).map(this::sshAddress).orElseGet(() -> RemoteHost.parse(argument)))
        .distinct()
        .toList();
  }

  private static Optional<NodeView> find(String argument, List<NodeView> nodes) {
    return nodes.stream()
        .filter(node -> node.id().equals(argument))
        .findFirst()
        .or(() -> {
          Optional<NodeView> named =
              nodes.stream().filter(node -> node.hostname().equals(argument)).findFirst();
          if (named.isPresent() && !hasUniqueName(named.get(), nodes)) {
            throw CliException.failed(
                "several nodes are named " + argument + "; use an ID from 'skep node ls'");
          }
          return named;
        });
  }

  /** A joining host chooses its name, and must not share the saved address of another node. */
  static boolean hasUniqueName(NodeView node, List<NodeView> nodes) {
    return nodes.stream().filter(other -> other.hostname().equals(node.hostname())).count() == 1;
  }

  /** Returns the check of the hosts that claim to be one of the nodes. */
  HostIdentity identity(List<NodeView> nodes) {
    return new HostIdentity(
        node ->
            Stream.concat(
                trustedAddress(node).filter(_ -> hasUniqueName(node, nodes)).stream(),
                clusterAddresses(node).map(this::withSshDefaults)),
        () -> {
          CaView ca = command.daemon().get("/swarm/ca", CaView.class);
          return List.of(ca.certificate(), ca.desiredCertificate());
        },
        this::unlockKey);
  }

  private String unlockKey() {
    return command.daemon().get("/swarm/unlock-key", UnlockKeyView.class).key();
  }

  /**
   * A saved address can belong to a removed node of the same name. It therefore identifies a node
   * that gets the unlock key only if it has been verified for that node's ID.
   */
  private Optional<DaemonHost.Ssh> trustedAddress(NodeView node) {
    if (!UpgradeRules.isManager(node) || unlockKey().isEmpty()) {
      return savedAddress(node);
    }
    keyHolders.add(node.id());
    return savedAddress(node)
        .filter(address -> node.id().equals(context().orElseThrow().verified().get(address.url())));
  }

  /** Behind NAT, the source address of a manager's session can lead to a worker. */
  private static Stream<String> clusterAddresses(NodeView node) {
    return Stream.of(
            node.manager() == null
                ? node.address()
                : node.manager().address().replaceFirst(":\\d+$", ""))
        .filter(address -> !address.isEmpty());
  }

  /**
   * Returns the verified hosts by node ID, and records a problem for each other host.
   *
   * @param arguments the user's selection, in which a named node matches only itself
   */
  Map<String, RemoteHost> identify(
      RemoteHosts hosts, List<String> arguments, List<NodeView> nodes) {
    Map<String, RemoteHost> verified = new HashMap<>();
    for (RemoteHost host : hosts.all()) {
      Optional<NodeView> claimed =
          nodes.stream()
              .filter(node -> host.facts().isMember() && host.facts().isHostOf(node))
              .findFirst();
      if (claimed.isEmpty()) {
        hosts
            .problems()
            .add(
                host.facts().login(),
                "the host is not a node of this cluster; specify the SSH addresses of the nodes");
        continue;
      }
      NodeView node = claimed.get();
      arguments.stream()
          .flatMap(argument -> find(argument, nodes).stream())
          .filter(named -> !named.id().equals(node.id()) && host.isAt(sshAddress(named)))
          .findFirst()
          .map(named ->
              "the host at the address of node %s claims to be node %s; specify the right SSH address, or treat the host as compromised"
                  .formatted(named.hostname(), node.hostname()))
          .or(() -> identity(nodes).findProblem(host, node))
          .ifPresentOrElse(
              problem -> hosts.problems().add(host.facts().login(), problem),
              () -> verified.putIfAbsent(node.id(), host));
    }
    return verified;
  }

  /** Saves the SSH address of a verified host, unless another node has the same name. */
  void saveAddress(NodeView node, DaemonHost.Ssh address, List<NodeView> nodes) {
    if (hasUniqueName(node, nodes)) {
      update(context -> context.withAddress(node.hostname(), address));
      if (keyHolders.contains(node.id())) {
        update(context -> context.withVerified(address, node.id()));
      }
    }
  }

  /** Changes the command's context, if it uses a stored one, and reports changed hosts. */
  void update(UnaryOperator<ContextStore.Context> change) {
    context()
        .ifPresent(before -> {
          ContextStore.Context after = change.apply(before);
          store().save(after);
          if (!after.hosts().equals(before.hosts())) {
            command
                .invocation()
                .out()
                .println(
                    "The context '%s' now connects to %s".formatted(after.name(), after.urls()));
          }
        });
  }

  /** Returns the command's context, or empty if it does not use a stored one. */
  Optional<ContextStore.Context> context() {
    return command
        .selectedContext()
        .filter(name -> !name.equals(ContextStore.DEFAULT))
        .map(store()::get);
  }

  private ContextStore store() {
    return new ContextStore(command.invocation().environment());
  }
}
