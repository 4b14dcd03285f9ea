package dev.skep.cli.command.install;

import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.TimeoutOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The hosts and options that {@code cluster create} and {@code node add} share. */
final class JoinOptions {
  @Option(
      names = "--advertise-addr",
      paramLabel = "INTERFACE|CIDR",
      description = "Interface or address range on which the nodes reach each other")
  String network = "";

  @Option(names = "--dry-run", description = "Only check the hosts and show the plan")
  boolean dryRun;

  @Mixin private TimeoutOption timeout = new TimeoutOption(ProvisioningSteps.DEFAULT_TIMEOUT);

  @Parameters(
      paramLabel = "HOST",
      arity = "1..*",
      description = "SSH address, as [USER@]HOST[:PORT]")
  private List<String> hosts = new ArrayList<>();

  /** Returns the waiter for the steps of the command. */
  ProvisioningSteps steps(Invocation invocation) {
    return new ProvisioningSteps(invocation, timeout.waiter(invocation));
  }

  /** Returns the SSH addresses, or throws {@link CliException} if one is invalid or repeated. */
  List<DaemonHost.Ssh> addresses() {
    List<DaemonHost.Ssh> addresses = hosts.stream().map(RemoteHost::parse).toList();
    for (DaemonHost.Ssh address : addresses) {
      if (Collections.frequency(addresses, address) > 1) {
        throw CliException.usage(RemoteHost.login(address) + " is listed more than once");
      }
    }
    return addresses;
  }
}
