package dev.skep.cli.command.cluster;

import dev.skep.api.value.Kind;
import dev.skep.cli.command.base.CommandGroup;
import picocli.CommandLine.Command;

/** Implements the {@code skep secret} commands. */
@Command(name = "secret", description = "Manage secrets")
public final class SecretCommands extends CommandGroup {
  public SecretCommands() {
    new PayloadCommands(Kind.SECRET).addTo(commands);
    commands.put("encrypt", EncryptCommand::new);
    commands.put("key", KeyCommands::new);
  }
}
