package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ContextStore;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** The nodes of a command's cluster, and their SSH addresses in the command's context. */
record NodeInventory(ClientCommand command) {
  static final String NOT_REACHED =
      "the node's host was not reached; list its SSH address, or list only the other nodes";

  /** Returns the nodes, as confirmed by the leader. */
  List<NodeView> nodes() {
    return command.daemon().list("/nodes?fresh=true", NodeView.class);
  }

  /**
   * Returns the saved address, or else the node's IP address with the command's SSH user and port.
   */
  DaemonHost.Ssh sshAddress(NodeView node) {
    return context()
        .map(context -> context.nodes().get(node.hostname()))
        .map(RemoteHost::parse)
        .orElseGet(() -> {
          // The cluster is not trusted to choose the arguments of ssh.
          DaemonHost.Ssh plain =
              RemoteHost.parse(node.address().isEmpty() ? node.hostname() : node.address());
          return command.daemon().hosts().getFirst() instanceof DaemonHost.Ssh manager
              ? new DaemonHost.Ssh(manager.user(), plain.host(), manager.port(), plain.socket())
              : plain;
        });
  }

  /** Resolves arguments that are node names, node IDs or SSH addresses. */
  List<DaemonHost.Ssh> sshAddresses(List<String> arguments, List<NodeView> nodes) {
    return arguments.stream()
        .map(argument ->
            nodes.stream()
                .filter(node -> node.hostname().equals(argument) || node.id().equals(argument))
                .findFirst()
                .map(this::sshAddress)
                .orElseGet(() -> RemoteHost.parse(argument)))
        .distinct()
        .toList();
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
