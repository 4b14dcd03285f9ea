package dev.skep.cli.command.cluster;

import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.InputFiles;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep secret key} commands. */
@Command(name = "key", description = "Manage the keys that decrypt age and SOPS files")
final class KeyCommands extends CommandGroup {
  KeyCommands() {
    commands.put("create", Create::new);
    commands.put("ls", Ls::new);
    commands.put("rm", Rm::new);
  }

  @Command(
      name = "create",
      description = "Create or import a decryption key, and print its public key")
  static final class Create extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "Name of the new key")
    private String name = "";

    @Option(
        names = "--stack",
        required = true,
        paramLabel = "PATTERN",
        description = "Stack that can use the key; '*' matches any characters (repeatable)")
    private List<String> stacks = new ArrayList<>();

    @Option(
        names = {"-i", "--identity"},
        paramLabel = "FILE",
        description = "File with an age private key to import, or - for standard input")
    private String identity = "";

    @Override
    public Integer call() {
      var request =
          new DecryptionKeyView.CreateRequest(
              name, stacks, InputFiles.readText(invocation(), "--identity", identity));
      println(
          daemon()
              .post(Listing.DECRYPTION_KEYS.path(), request, DecryptionKeyView.class)
              .recipient());
      return ok();
    }
  }

  @Command(name = "ls", aliases = "list", description = "List decryption keys")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.DECRYPTION_KEYS, Listing.DECRYPTION_KEYS.path(), _ -> true);
    }
  }

  @Command(name = "rm", aliases = "remove", description = "Remove decryption keys")
  static final class Rm extends ClientCommand {
    @Parameters(paramLabel = "KEY", arity = "1..*", description = "Names of the keys")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      return removeAll(names, Listing.DECRYPTION_KEYS::path);
    }
  }
}
