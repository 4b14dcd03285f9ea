package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.Waiter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code cluster maintain} and {@code cluster upgrade} share. */
final class MaintenanceOptions {
  @Option(
      names = "--allow-downtime",
      description = "Stop the services that cannot leave a node until the node is back")
  private boolean allowDowntime;

  @Option(
      names = "--ignore",
      paramLabel = "NAME",
      description =
          "Service, volume, backup, floating address or node that need not be healthy or idle (repeatable)")
  private List<String> ignored = new ArrayList<>();

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Option(names = "--take-over", description = "Continue a run that another computer has started")
  private boolean takeOver;

  /** Returns whether the user has set an option that has an effect only on a drain. */
  boolean affectsDrain() {
    return allowDowntime || ignoreBudget.isSet() || !ignored.isEmpty();
  }

  /** Returns the steps of a maintenance whose operator is this process. */
  NodeMaintenance create(
      ClientCommand command, Waiter waiter, MaintenanceAction action, boolean allowQuorumLoss) {
    return new NodeMaintenance(
        command,
        new ProvisioningSteps(command.invocation(), waiter),
        new MaintenanceRules(allowDowntime, allowQuorumLoss, Set.copyOf(ignored)),
        ignoreBudget,
        action,
        computer() + ProcessHandle.current().pid());
  }

  /** Returns a problem if another command may still be maintaining a node. */
  Optional<String> operatorProblem(NodeView node) {
    return MaintenanceLabel.unfinished(node)
        .filter(label -> !takeOver && !hasEnded(label.operator()))
        .map(label ->
            "%s is maintaining the node (last step at %s); if that command has ended, add --take-over"
                .formatted(label.operator(), label.time()));
  }

  /** Returns whether an operator was a process on this computer, and has exited. */
  private static boolean hasEnded(String operator) {
    String prefix = computer();
    if (!operator.startsWith(prefix) || !operator.substring(prefix.length()).matches("\\d{1,18}")) {
      return false;
    }
    return ProcessHandle.of(Long.parseLong(operator.substring(prefix.length())))
        .filter(process -> !process.equals(ProcessHandle.current()))
        .isEmpty();
  }

  /** Returns {@code USER@HOST:}, without the characters that would break a label. */
  private static String computer() {
    String host;
    try {
      host = InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException _) {
      // Two computers without a name must not pass for the same one.
      host = UUID.randomUUID().toString();
    }
    return (System.getProperty("user.name") + "@" + host).replaceAll("[^\\w.@-]", "_") + ":";
  }
}
