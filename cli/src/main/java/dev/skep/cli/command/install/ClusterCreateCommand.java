package dev.skep.cli.command.install;

import dev.skep.api.model.Cluster;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ConnectionOptions;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code skep cluster create}. It runs the CLI on the first host to query the cluster,
 * so it works if sshd forbids forwarding.
 */
@Command(
    name = "create",
    description = "Install skep on hosts over SSH and join them into a cluster")
final class ClusterCreateCommand extends Subcommand implements Callable<Integer> {
  /** The smallest number of managers that tolerates a failure. */
  private static final int DEFAULT_MANAGERS = 3;

  @Mixin private JoinOptions options = new JoinOptions();
  @Mixin private ReleaseOption release = new ReleaseOption();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of the context to save (default: the first host's hostname)")
  private @Nullable String name;

  @Option(
      names = "--managers",
      paramLabel = "COUNT",
      description =
          "Number of hosts that become managers, from the start of the list (default: 3, or 1 with fewer hosts)")
  private @Nullable Integer managers;

  @Option(
      names = "--default-addr-pool",
      paramLabel = "CIDR",
      split = ",",
      description = "Address pool from which network subnets are allocated (repeatable)")
  private List<String> pools = new ArrayList<>();

  @Option(
      names = "--data-path-port",
      paramLabel = "PORT",
      description = "UDP port for container traffic (default: 4789, or 4790 next to Docker Swarm)")
  private @Nullable Integer dataPathPort;

  @Option(
      names = "--encryption-port",
      paramLabel = "PORT",
      description =
          "UDP port for the traffic of encrypted networks (default: 7946, or 7956 next to Docker Swarm)")
  private @Nullable Integer encryptionPort;

  @Option(
      names = "--encrypt-networks",
      description = "Encrypt the traffic between nodes on all networks")
  private boolean encryptNetworks;

  @Override
  public Integer call() {
    List<DaemonHost.Ssh> addresses = options.addresses();
    List<String> managerLogins =
        addresses.stream().limit(managerCount(addresses.size())).map(RemoteHost::login).toList();
    validateNetworkOptions();
    ReleaseFiles files = release.read(invocation());
    try (RemoteHosts hosts = new RemoteHosts(addresses, invocation())) {
      if (hosts.all().isEmpty()) {
        hosts.problems().requireChecksPassed();
      }
      RemoteHost first = hosts.all().getFirst();
      ContextStore.Context context = context(hosts);
      JoinPreflight preflight = preflight(hosts);
      HostProvisioner provisioner =
          new HostProvisioner(
              invocation(),
              options.steps(invocation()),
              hosts,
              files,
              preflight,
              host -> managerLogins.contains(host.facts().login()));
      provisioner.check(encryptNetworks, identity(first, context));
      if (options.dryRun) {
        println(HostProblems.DRY_RUN_PASSED);
        return ok();
      }
      provisioner.install();
      if (!first.facts().isMember()) {
        provisioner.initialize(first, initOptions(preflight));
      }
      hosts.all().stream()
          .skip(1)
          .forEach(host -> provisioner.join(host, role -> joinToken(first, role), false));
      save(
          provisioner
              .addTo(context)
              .withCluster(first.daemonInfo().map(DaemonInfo::clusterId).orElse("")));
      provisioner.verify(
          () -> nodes(first),
          () ->
              RecordMapper.read(
                  JsonReader.read(first.run("skep_json", "network", "check")),
                  NetworkCheckView.class));
      println("The cluster is ready. To list its nodes, run 'skep node ls'.");
      return ok();
    }
  }

  /** The first host defines the cluster, so a repeated command trusts it to verify the others. */
  private static HostIdentity identity(RemoteHost first, ContextStore.Context context) {
    return new HostIdentity(
        node ->
            Stream.concat(
                Stream.of(first.address()),
                Stream.ofNullable(context.nodes().get(node.hostname())).map(RemoteHost::parse)),
        () -> List.of(first.run("skep", "swarm", "ca", "--quiet")),
        () -> first.run("unlock_key"));
  }

  private int managerCount(int hosts) {
    if (managers == null) {
      return hosts < DEFAULT_MANAGERS ? 1 : DEFAULT_MANAGERS;
    }
    if (managers < 1 || managers > hosts) {
      throw CliException.usage("--managers must be between 1 and the number of hosts, " + hosts);
    }
    return managers;
  }

  private static void validatePort(String option, @Nullable Integer port) {
    if (port != null && (port < 1024 || port > 49_151)) {
      throw CliException.usage(option + " must be between 1024 and 49151");
    }
  }

  private void validateNetworkOptions() {
    validatePort("--data-path-port", dataPathPort);
    validatePort("--encryption-port", encryptionPort);
    for (String pool : pools) {
      if (Cidr.tryParse(pool).isEmpty()) {
        throw CliException.usage(
            "invalid address pool '" + pool + "': use a CIDR block such as 10.128.0.0/9");
      }
    }
  }

  /** Returns the context of an earlier run on these hosts, or a new one without hosts. */
  private ContextStore.Context context(RemoteHosts hosts) {
    String chosen = name == null ? hosts.all().getFirst().facts().hostname() : name;
    Optional<ContextStore.Context> existing =
        new ContextStore(invocation().environment()).find(chosen);
    if (existing.isPresent()
        && hosts.all().stream()
            .map(RemoteHost::address)
            .noneMatch(existing.get().hosts()::contains)) {
      hosts
          .problems()
          .add(
              "context " + chosen,
              "already exists for other hosts; choose another name with --name");
    }
    // If the cluster is new, the other hosts of the context belong to a previous cluster.
    return existing
        .filter(_ -> hosts.all().getFirst().facts().isMember())
        .orElse(new ContextStore.Context(chosen, List.of(), Optional.empty(), Map.of()));
  }

  private JoinPreflight preflight(RemoteHosts hosts) {
    List<HostFacts> facts = hosts.all().stream().map(RemoteHost::facts).toList();
    Optional<ClusterView> existing = facts.getFirst().daemon().map(DaemonInfo::settings);
    if (existing.isEmpty()) {
      boolean swarm = facts.stream().anyMatch(HostFacts::runsSwarm);
      int dataPath =
          Objects.requireNonNullElse(
              dataPathPort, Cluster.Spec.DEFAULT_DATA_PATH_PORT + (swarm ? 1 : 0));
      int encryption =
          Objects.requireNonNullElse(
              encryptionPort,
              Cluster.Spec.DEFAULT_ENCRYPTION_PORT + (swarm ? HostFacts.SWARM_PORT_OFFSET : 0));
      if (dataPath == encryption) {
        throw CliException.usage(
            "--data-path-port and --encryption-port are both %d; choose different ports"
                .formatted(dataPath));
      }
      return new JoinPreflight(facts, "", List.of(), dataPath, encryption, options.network);
    }
    ClusterView cluster = existing.get();
    if (encryptNetworks && !cluster.encryptNetworks()) {
      hosts
          .problems()
          .add(
              facts.getFirst().login(),
              "the cluster already exists without encryption; run 'skep swarm update --encrypt-networks'");
    }
    if (dataPathPort != null && dataPathPort != cluster.dataPathPort()
        || encryptionPort != null && encryptionPort != cluster.encryptionPort()
        || !pools.isEmpty() && !pools.equals(cluster.addressPools())) {
      hosts
          .problems()
          .add(
              facts.getFirst().login(),
              "the cluster already exists with the data path port %d, the encryption port %d, and the address pools %s, which cannot be changed"
                  .formatted(
                      cluster.dataPathPort(), cluster.encryptionPort(), cluster.addressPools()));
    }
    return new JoinPreflight(
        facts,
        cluster.id(),
        nodes(hosts.all().getFirst()),
        cluster.dataPathPort(),
        cluster.encryptionPort(),
        options.network);
  }

  private List<String> initOptions(JoinPreflight preflight) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--data-path-port=" + preflight.dataPathPort(),
                "--encryption-port=" + preflight.encryptionPort()));
    pools.forEach(pool -> arguments.add("--default-addr-pool=" + pool));
    // The first daemon avoids the subnets of Docker Swarm only if Swarm runs on its own host.
    if (pools.isEmpty()
        && !preflight.hosts().getFirst().runsSwarm()
        && preflight.hosts().stream().anyMatch(HostFacts::runsSwarm)) {
      arguments.add("--default-addr-pool=10.128.0.0/9");
    }
    if (encryptNetworks) {
      arguments.add("--encrypt-networks");
    }
    return arguments;
  }

  private static List<NodeView> nodes(RemoteHost manager) {
    return JsonReader.read(manager.run("skep_json", "node", "ls")).items().stream()
        .map(node -> RecordMapper.read(node, NodeView.class))
        .toList();
  }

  private static JoinToken joinToken(RemoteHost manager, String role) {
    return RecordMapper.read(
        JsonReader.read(manager.run("skep_json", "swarm", "join-token", role)), JoinToken.class);
  }

  private void save(ContextStore.Context context) {
    ContextStore store = new ContextStore(invocation().environment());
    store.save(context);
    store.use(context.name());
    println("Saved the context '" + context.name() + "' and made it the current context");
    invocation().out().flush();
    ConnectionOptions.overridingVariable(invocation().environment())
        .ifPresent(variable ->
            invocation().printNotice("warning: " + variable + " overrides the current context"));
    DaemonClient client = invocation().daemon(Map.of(ConnectionOptions.CONTEXT, context.name()));
    try {
      client.get("/info");
    } catch (DaemonException e) {
      invocation()
          .printNotice(
              "warning: the context does not work yet: "
                  + e.getMessage()
                  + "\nTo connect without SSH forwarding, run 'skep token create' on a manager.");
    } finally {
      client.disconnect();
    }
  }
}
