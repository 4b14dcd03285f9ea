package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.text.TextTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code skep cluster destroy}. Before it changes a host, it saves the cluster's ID and
 * nodes in the context, so that a repeated command needs no manager.
 */
@Command(
    name = "destroy",
    description =
        "Uninstall skep from all nodes over SSH, and delete the cluster except its volumes")
final class ClusterDestroyCommand extends ClientCommand {
  private static final String MANUAL_REMOVAL =
      "run 'apt-get purge skep' or 'sh install.sh --purge' as root on ";

  @Option(
      names = "--confirm",
      paramLabel = "CONTEXT",
      description = "Name of the context, instead of typing it at the prompt")
  private @Nullable String confirmation;

  @Option(
      names = "--skip",
      paramLabel = "NODE",
      description = "Leave the host of a node unchanged, for example a lost one (repeatable)")
  private List<String> skipped = new ArrayList<>();

  @Option(
      names = "--ssh",
      paramLabel = "NODE=HOST",
      description = "SSH address of a node, as [USER@]HOST[:PORT] (repeatable)")
  private List<String> overrides = new ArrayList<>();

  @Option(names = "--dry-run", description = "Only check the hosts and show the plan")
  private boolean dryRun;

  private final NodeInventory inventory = new NodeInventory(this);

  /** The state of the cluster. The lists are empty if no manager responds. */
  private record Cluster(String id, List<NodeView> nodes, List<VolumeView> volumes) {}

  @Override
  public Integer call() {
    ContextStore.Context context =
        inventory
            .context()
            .orElseThrow(() ->
                CliException.usage(
                    "select the cluster with --context, or " + MANUAL_REMOVAL + "each host"));
    if (confirmation != null) {
      requireName(confirmation, context);
    }
    Cluster cluster = read(context);
    Map<String, DaemonHost.Ssh> addresses = addresses(context, cluster);
    try (RemoteHosts hosts = new RemoteHosts(List.copyOf(addresses.values()), invocation())) {
      check(addresses, hosts, cluster);
      printPlan(context, cluster, hosts);
      if (dryRun) {
        println(HostProblems.DRY_RUN_PASSED);
        return ok();
      }
      if (confirmation == null) {
        requireName(prompt(context), context);
      }
      Map<String, String> urls = new TreeMap<>();
      skipped.forEach(name -> urls.put(name, addressOf(name, context, cluster).url()));
      addresses.forEach((name, address) -> urls.put(name, address.url()));
      inventory.update(it ->
          new ContextStore.Context(
              it.name(), it.hosts(), it.token(), urls, cluster.id, it.verified()));
      // A manager that still ran would replace the tasks of the other nodes, and promote standbys.
      hosts.inParallel(host -> host.run("stop_for_purge", cluster.id));
      hosts.problems().requireNone("skepd was not stopped on all hosts, and nothing was deleted");
      hosts.inParallel(host -> {
        host.report("uninstalling skep");
        host.run("purge");
      });
      hosts.problems().requireNone("the cluster is stopped, but skep remains on some hosts");
    }
    new ContextStore(invocation().environment()).remove(context.name());
    println("Destroyed the cluster, and removed the context '" + context.name() + "'.");
    if (!skipped.isEmpty()) {
      invocation()
          .printNotice(
              "warning: the skipped hosts keep their containers and credentials; "
                  + MANUAL_REMOVAL
                  + String.join(", ", skipped));
    }
    return ok();
  }

  /** Reads the state of any manager, which needs no quorum. */
  private Cluster read(ContextStore.Context context) {
    Cluster cluster;
    try {
      cluster =
          new Cluster(
              daemon().get("/cluster", ClusterView.class).id(),
              daemon().list("/nodes", NodeView.class),
              daemon().list("/volumes", VolumeView.class));
    } catch (DaemonException e) {
      if (context.cluster().isEmpty() || e.isTokenRejected()) {
        throw CliException.failed(
            e.getMessage() + "\nWithout a manager, " + MANUAL_REMOVAL + "each host.");
      }
      invocation().printNotice("warning: no manager responds; using the context's list of nodes");
      return new Cluster(context.cluster(), List.of(), List.of());
    } finally {
      disconnect();
    }
    if (!context.cluster().isEmpty() && !context.cluster().equals(cluster.id)) {
      throw CliException.failed(
          ("the context '%1$s' was saved for cluster %2$s, but its host now belongs to cluster %3$s."
                  + " Nothing was changed. To remove only the context, run 'skep context rm %1$s'.")
              .formatted(context.name(), context.cluster(), cluster.id));
    }
    return cluster;
  }

  /** Returns the addresses of the nodes that are not skipped by hostname, managers first. */
  private Map<String, DaemonHost.Ssh> addresses(ContextStore.Context context, Cluster cluster) {
    List<String> names =
        cluster.nodes.isEmpty()
            ? context.nodes().keySet().stream().sorted().toList()
            : cluster.nodes.stream()
                .sorted(Comparator.comparing(node -> !UpgradeRules.isManager(node)))
                .map(NodeView::hostname)
                .toList();
    Map<String, DaemonHost.Ssh> addresses = new LinkedHashMap<>();
    for (String name : names) {
      if (addresses.put(name, addressOf(name, context, cluster)) != null) {
        throw CliException.failed(
            "several nodes have the hostname %s; remove all but one with 'skep node rm'"
                .formatted(name));
      }
    }
    for (String override : overrides) {
      String[] parts = override.split("=", 2);
      if (parts.length != 2 || !names.contains(parts[0])) {
        throw CliException.usage("--ssh requires NODE=HOST, with one of the nodes " + names);
      }
      addresses.put(parts[0], RemoteHost.parse(parts[1]));
    }
    if (!names.containsAll(skipped)) {
      throw CliException.usage("--skip requires one of the nodes " + names);
    }
    skipped.forEach(addresses::remove);
    return addresses;
  }

  private DaemonHost.Ssh addressOf(String name, ContextStore.Context context, Cluster cluster) {
    return node(name, cluster)
        .map(inventory::sshAddress)
        .orElseGet(() -> RemoteHost.parse(context.nodes().getOrDefault(name, name)));
  }

  private static Optional<NodeView> node(String name, Cluster cluster) {
    return cluster.nodes.stream().filter(node -> node.hostname().equals(name)).findFirst();
  }

  private static void check(
      Map<String, DaemonHost.Ssh> addresses, RemoteHosts hosts, Cluster cluster) {
    addresses.forEach((name, address) ->
        hosts.all().stream()
            .filter(host -> host.facts().login().equals(RemoteHost.login(address)))
            .findFirst()
            .map(host -> hostProblem(host.facts(), name, cluster.id, node(name, cluster)))
            .orElse(Optional.of("the host was not reached"))
            .ifPresent(problem ->
                hosts
                    .problems()
                    .add(
                        name,
                        "%1$s; to use another address, add --ssh %2$s=HOST, or to leave the host unchanged, add --skip %2$s"
                            .formatted(problem, name))));
    hosts.inParallel(host ->
        host.run("check_package")
            .lines()
            .forEach(problem -> hosts.problems().add(host.facts().hostname(), problem)));
    hosts.problems().requireChecksPassed();
  }

  /**
   * Returns why a host must not be purged as the node with the given name.
   *
   * @param node the node, or empty if no manager responds
   */
  static Optional<String> hostProblem(
      HostFacts host, String name, String clusterId, Optional<NodeView> node) {
    if (!host.hostname().equals(name)
        && node.filter(host::isHostOf).isEmpty()
        && !host.destroyedCluster().equals(clusterId)) {
      return Optional.of(host.login() + " is another host, named " + host.hostname());
    } else if (!host.isMember()) {
      return Optional.empty();
    } else if (host.isEngineStopped()) {
      return Optional.of("the Docker Engine must run to remove the containers, so start it");
    }
    String actual = host.clusterId().isEmpty() ? host.destroyedCluster() : host.clusterId();
    if (actual.isEmpty()) {
      return node.filter(host::isHostOf).isPresent()
          ? Optional.empty()
          : Optional.of("the host's cluster is unknown, so start or unlock skepd there");
    }
    return actual.equals(clusterId)
        ? Optional.empty()
        : Optional.of("the host belongs to another cluster");
  }

  private void printPlan(ContextStore.Context context, Cluster cluster, RemoteHosts hosts) {
    List<String> names = hosts.all().stream().map(host -> host.facts().hostname()).toList();
    println(
        """
        This destroys the cluster of the context '%s' on %s.
        It deletes the services, the pushed images, and the secrets, including the passwords of
        backup repositories. To save the services and secrets first, run 'skep cluster backup'.\
        """
            .formatted(context.name(), String.join(", ", names)));
    // The cluster knows which copy is current. The engines also know the other volumes.
    Map<List<String>, String> kept = new TreeMap<>(Comparator.comparing(List::toString));
    for (RemoteHost host : hosts.all()) {
      host.run("named_volumes")
          .lines()
          // These empty volumes only mark a copy as incomplete.
          .filter(volume -> !volume.matches("skep-incomplete-(?!previous-).*"))
          .forEach(volume -> kept.put(List.of(volume, host.facts().hostname()), "-"));
    }
    for (VolumeView volume : cluster.volumes) {
      volume.copies().forEach(copy -> kept.put(List.of(volume.name(), copy.node()), copy.status()));
    }
    TextTable table = TextTable.of("VOLUME", "NODE", "STATUS");
    kept.forEach((key, status) -> table.addRow(key.getFirst(), key.getLast(), status));
    print(
        "The Docker Engines, their images, and all volumes are kept."
            + (kept.isEmpty() ? " No named volume was found.\n" : "\n" + table));
    invocation().out().flush();
  }

  private String prompt(ContextStore.Context context) {
    if (invocation().in().equals(System.in) && !InteractiveTerminal.isStdinTerminal()) {
      throw CliException.usage("without a terminal, name the context with --confirm");
    }
    return invocation().prompt("To destroy the cluster, type '" + context.name() + "': ");
  }

  private static void requireName(String answer, ContextStore.Context context) {
    if (!answer.equals(context.name())) {
      throw CliException.failed(
          ("the confirmation does not match the selected context, '%s'. Nothing was changed. To"
                  + " select another cluster, add --context NAME.")
              .formatted(context.name()));
    }
  }
}
