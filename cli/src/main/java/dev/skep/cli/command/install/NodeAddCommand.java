package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import java.util.List;
import java.util.Objects;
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

  @Override
  public Integer call() {
    String role = Objects.requireNonNullElse(requestedRole, "worker");
    if (!role.matches("worker|manager")) {
      throw CliException.usage("unknown role " + role + ": use worker or manager");
    }
    List<DaemonHost.Ssh> addresses = options.addresses();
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
      hosts.all().forEach(host -> provisioner.join(host, _ -> token));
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
}
