package dev.skep.cli.command.cluster;

import dev.skep.api.value.Kind;
import dev.skep.cli.command.base.CommandGroup;
import picocli.CommandLine.Command;

/** Implements the {@code skep config} commands. */
@Command(name = "config", description = "Manage configs")
public final class ConfigCommands extends CommandGroup {
  public ConfigCommands() {
    new PayloadCommands(Kind.CONFIG).addTo(commands);
  }
}
