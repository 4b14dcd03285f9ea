package dev.skep.cli.command.cluster;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.NotificationTestView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep notification} commands. */
@Command(name = "notification", description = "List and test the destinations of alerts and events")
public final class NotificationCommands extends CommandGroup {
  public NotificationCommands() {
    commands.put("ls", Ls::new);
    commands.put("test", Test::new);
  }

  @Command(
      name = "ls",
      aliases = "list",
      description = "List notifications with their delivery errors")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.NOTIFICATIONS, Listing.NOTIFICATIONS.path(), _ -> true);
    }
  }

  @Command(
      name = "test",
      description = "Send a test message from the leader, and report the result")
  static final class Test extends ClientCommand {
    @Parameters(paramLabel = "NOTIFICATION", description = "Name of the notification")
    private String name = "";

    @Override
    public Integer call() {
      NotificationTestView view =
          RecordMapper.read(
              daemon().post(Listing.NOTIFICATIONS.path(name) + "/test"),
              NotificationTestView.class);
      List<String> failures = new ArrayList<>();
      for (NotificationTestView.Result result : view.results()) {
        if (result.problem().isEmpty()) {
          println("The test " + result.type() + " from " + view.node() + " was accepted");
        } else {
          failures.add(
              "the test "
                  + result.type()
                  + " from "
                  + view.node()
                  + " failed: "
                  + result.problem());
        }
      }
      if (!failures.isEmpty()) {
        throw CliException.failed(String.join("\n", failures));
      }
      return ok();
    }
  }
}
