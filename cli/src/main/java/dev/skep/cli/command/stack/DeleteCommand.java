package dev.skep.cli.command.stack;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.RemovalPrompt;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ContextCheck;
import dev.skep.cli.command.manifest.ManifestFiles;
import dev.skep.cli.command.manifest.ManifestUpload;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep delete}, the inverse of {@code skep apply}. */
@Command(name = "delete", description = "Delete stacks, or the resources that manifests define")
public final class DeleteCommand extends ClientCommand {
  @Mixin private ManifestFiles manifest = new ManifestFiles();
  @Mixin private RemovalPrompt prompt = new RemovalPrompt();

  @Option(
      names = "--force",
      description = "Delete even if another stack or a running service depends on what is deleted")
  private boolean force;

  @Option(names = "--dry-run", description = "Show what would be deleted (apply sets only)")
  private boolean dryRun;

  @Parameters(paramLabel = "STACK", arity = "0..*", description = "Stack name")
  private List<String> stacks = new ArrayList<>();

  @Override
  public Integer call() {
    if (manifest.isEmpty() == stacks.isEmpty()) {
      throw CliException.usage("specify either stack names or files with -f");
    }
    if (stacks.size() > 1 && Listing.findByName(stacks.getFirst()).isPresent()) {
      // With the syntax of 'get' and 'describe', this would remove a stack of the same name.
      throw CliException.usage(
          "'%s' is a kind, but the arguments must be stacks; delete an object with 'skep delete -f FILE' or its 'rm' command, and stacks with 'skep stack rm'"
              .formatted(stacks.getFirst()));
    }
    if (!manifest.isEmpty()) {
      ContextCheck.check(this, manifest);
    }
    if (!manifest.isEmpty() && manifest.isApplySet(invocation())) {
      ManifestUpload upload = ManifestUpload.forDeletion(invocation(), manifest);
      if (!dryRun) {
        prompt.confirm(this, "objects in these manifests", upload::definedObjects);
      }
      ChangeReport changes = upload.remove(daemon(), dryRun, force);
      print(ChangeFormatter.format(changes, dryRun));
      return ok();
    }
    if (dryRun) {
      throw CliException.usage(
          "--dry-run applies only to a set of manifests; use 'stack services' to list the services"
              + " of a stack");
    }
    List<String> names = stacks.isEmpty() ? List.of(manifest.stackName(invocation())) : stacks;
    return forEachArgument(names, stack -> StackCommands.remove(this, prompt, stack, false, force));
  }
}
