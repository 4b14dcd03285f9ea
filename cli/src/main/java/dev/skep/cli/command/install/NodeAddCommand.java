package dev.skep.cli.command.install;

import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.FeatureLevels;
import dev.skep.cli.command.base.KeyValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep node add}. */
@Command(name = "add", description = "Install skep on hosts over SSH and join them to the cluster")
public final class NodeAddCommand extends ClientCommand {
  @Mixin private JoinOptions options = new JoinOptions();
  @Mixin private ReleaseOption release = new ReleaseOption();

  @Option(
      names = "--role",
      paramLabel = "worker|manager",
      description = "Role of the new nodes (default: worker)")
  private @Nullable String requestedRole;

  @Option(
      names = "--label",
      paramLabel = "KEY=VALUE",
      description = "Label that the nodes get before they accept tasks (repeatable)")
  private List<String> labels = new ArrayList<>();

  @Option(
      names = "--dedicated",
      paramLabel = "NAME",
      description = "Reserve the nodes for services with 'dedicated: NAME'")
  private @Nullable String dedicated;

  @Override
  public Integer call() {
    String role = Objects.requireNonNullElse(requestedRole, "worker");
    if (!role.matches("worker|manager")) {
      throw CliException.usage("unknown role " + role + ": use worker or manager");
    }
    List<DaemonHost.Ssh> addresses = options.addresses();
    validatePlacement();
    ReleaseFiles files = release.read(invocation());
    JoinToken token = daemon().get("/swarm/join-token?role=" + role, JoinToken.class);
    ClusterView cluster = daemon().get("/cluster", ClusterView.class);
    NodeInventory inventory = new NodeInventory(this);
    try (RemoteHosts hosts = new RemoteHosts(addresses, invocation())) {
      JoinPreflight preflight =
          new JoinPreflight(
              hosts.all().stream().map(RemoteHost::facts).toList(),
              cluster.id(),
              inventory.nodes(),
              cluster.dataPathPort(),
              cluster.encryptionPort(),
              options.network);
      if (requestedRole != null) {
        for (HostFacts host : preflight.hosts()) {
          preflight
              .roleProblem(host, role)
              .ifPresent(problem -> hosts.problems().add(host.login(), problem));
        }
      }
      HostProvisioner provisioner =
          new HostProvisioner(
              invocation(),
              options.steps(invocation()),
              hosts,
              files,
              preflight,
              _ -> role.equals("manager"));
      provisioner.check(cluster.encryptNetworks(), inventory.identity(preflight.nodes()));
      if (requestedRole == null) {
        preflight.roleHint().ifPresent(invocation()::printNotice);
      }
      List<ServiceView> services = daemon().list("/services", ServiceView.class);
      preflight.hosts().stream()
          .flatMap(host -> JoinPreflight.publishedPortWarnings(host, services).stream())
          .forEach(invocation()::printNotice);
      if (options.dryRun) {
        println(HostProblems.DRY_RUN_PASSED);
        return ok();
      }
      provisioner.install();
      boolean configures = !labels.isEmpty() || dedicated != null;
      for (RemoteHost host : hosts.all()) {
        provisioner.join(host, _ -> token, configures);
        if (configures) {
          configure(host, inventory);
        }
      }
      inventory.update(provisioner::addTo);
      provisioner.verify(
          inventory::nodes, () -> daemon().get("/network-check", NetworkCheckView.class));
      hosts.all().forEach(host -> host.report("ready"));
      long managers = inventory.nodes().stream().filter(UpgradeRules::isManager).count();
      if (managers % 2 == 0) {
        invocation()
            .printNotice(
                "warning: %d managers tolerate no more failures than %d; run 'skep node promote NODE', or add a host with --role manager"
                    .formatted(managers, managers - 1));
      }
      return ok();
    }
  }

  private void validatePlacement() {
    if (KeyValues.parse(labels).containsKey("")) {
      throw CliException.usage("--label requires a key, as in disk=ssd");
    }
    if (dedicated == null) {
      return;
    }
    NameRules.validateDedication(dedicated)
        .ifPresent(problem -> {
          throw CliException.usage(problem);
        });
    FeatureLevels.require(daemon(), FeatureLevel.DEDICATED_NODES, "--dedicated");
  }

  /**
   * Sets the labels and the dedication of a node that has joined paused, and activates it in the
   * same transaction. The request uses the administrator's connection, because a host must not
   * choose which services it receives.
   */
  private void configure(RemoteHost host, NodeInventory inventory) {
    String name = host.facts().hostname();
    String id = host.daemonInfo().map(DaemonInfo::nodeId).orElse("");
    // The checks have shown that the hostname is new or the host's own. The ID is only a claim.
    Supplier<Optional<NodeView>> lookup =
        () ->
            inventory.nodes().stream()
                .filter(it -> it.id().equals(id) && it.hostname().equals(name))
                .findFirst();
    options
        .steps(invocation())
        .await(
            Duration.ZERO,
            () ->
                lookup.get().isPresent()
                    ? Optional.empty()
                    : Optional.of(name + " is not a node of this cluster"));
    NodeView node = lookup.get().orElseThrow();
    // This includes the node of an interrupted run, but not a paused node that is in use.
    boolean isNew =
        node.availability().equals("pause")
            && node.tasks() == 0
            && (!host.facts().isMember()
                || (node.labels().isEmpty() && node.dedicated().isEmpty()));
    daemon()
        .patch(
            "/nodes/" + node.id(),
            new NodeView.Patch(
                null, isNew ? "active" : null, KeyValues.parse(labels), List.of(), dedicated));
    if (!isNew && !node.availability().equals("active")) {
      invocation()
          .printNotice(
              "warning: %1$s accepts no tasks; run 'skep node update --availability active %1$s'"
                  .formatted(name));
    }
  }
}
