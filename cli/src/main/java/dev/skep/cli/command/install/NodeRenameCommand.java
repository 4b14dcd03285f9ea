package dev.skep.cli.command.install;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.manifest.ProblemFormatter;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep node rename}, which also renames the node's saved SSH address. */
@Command(name = "rename", description = "Rename a node")
public final class NodeRenameCommand extends ClientCommand {

  @Option(
      names = "--force",
      description = "Rename the node even if a constraint or a mounted path depends on its name")
  private boolean force;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

  @Parameters(index = "0", paramLabel = "NODE", description = "Node name or ID")
  private String reference = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "New name")
  private String name = "";

  @Override
  public Integer call() {
    NodeInventory inventory = new NodeInventory(this);
    NodeView node =
        daemon()
            .get("/nodes/" + DaemonClient.encode(reference) + "?fresh=true", NodeView.Detail.class)
            .node();
    boolean ownsAddress = NodeInventory.hasUniqueName(node, inventory.nodes());
    ChangeReport report =
        daemon()
            .post(
                abandon.addTo(ForceOption.addTo("/nodes/" + node.id() + "/rename", force)),
                new NodeView.RenameRequest(name),
                ChangeReport.class);
    ProblemFormatter.printWarnings(report, invocation().err());
    inventory.update(context -> {
      Map<String, String> addresses = new HashMap<>(context.nodes());
      @Nullable String address = addresses.remove(node.hostname());
      // An address under the new name belongs to a former node.
      addresses.compute(name, (_, _) -> ownsAddress ? address : null);
      return new ContextStore.Context(
          context.name(),
          context.hosts(),
          context.token(),
          addresses,
          context.cluster(),
          context.verified());
    });
    println(name);
    return ok();
  }
}
