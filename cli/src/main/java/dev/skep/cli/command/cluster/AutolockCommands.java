package dev.skep.cli.command.cluster;

import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.Invocation;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.security.SecureRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements the {@code skep swarm} commands for autolock, with the Docker CLI's messages. */
final class AutolockCommands {
  private static final String KEY_PATH = "/swarm/unlock-key";

  private AutolockCommands() {}

  /** Returns the unlock key, or an empty string if autolock is off. */
  static String currentKey(DaemonClient daemon) {
    return daemon.get(KEY_PATH, UnlockKeyView.class).key();
  }

  static String instructions(String key) {
    return """
    To unlock a swarm manager after it restarts, run the `skep swarm unlock`
    command and provide the following key:

        %s

    Remember to store this key in a password manager, since without it you
    will not be able to restart the manager.
    """
        .formatted(key);
  }

  /**
   * Turns autolock on or off.
   *
   * @return the instructions for the new key, or an empty string if there is no new key
   */
  static String update(DaemonClient daemon, Invocation invocation, boolean autolock) {
    if (!autolock) {
      UnlockKeyView result = RecordMapper.read(daemon.delete(KEY_PATH), UnlockKeyView.class);
      warn(invocation, result, "it may still need the previous unlock key");
      return "";
    }
    return currentKey(daemon).isEmpty()
        ? instructions(setNewKey(daemon, invocation, "its keys stay unencrypted"))
        : "";
  }

  /**
   * Sets a new key and returns it. The key is generated here, so that it is known even if the only
   * manager fails after it has encrypted its files and before it responds.
   */
  private static String setNewKey(DaemonClient daemon, Invocation invocation, String consequence) {
    String key = UnlockKey.generate(new SecureRandom()).text();
    try {
      UnlockKeyView result =
          daemon.post(KEY_PATH, new UnlockKeyView.Request(key), UnlockKeyView.class);
      warn(invocation, result, consequence);
      return result.key();
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.REJECTED) && isUnused(daemon, key)) {
        throw e;
      }
      invocation.printNotice(
          "warning: the request failed, but the managers may already use this unlock key:\n\n    "
              + key
              + "\n\nKeep it, and any previous key, until 'skep swarm unlock-key' shows which one"
              + " is current.");
      throw e;
    }
  }

  /** Returns whether the managers confirm that they do not use a key. */
  private static boolean isUnused(DaemonClient daemon, String key) {
    try {
      return !currentKey(daemon).equals(key);
    } catch (DaemonException _) {
      return false;
    }
  }

  private static void warn(Invocation invocation, UnlockKeyView result, String consequence) {
    for (String manager : result.unreachableManagers()) {
      invocation.printNotice(
          "warning: manager %s is unreachable; until it reconnects, %s"
              .formatted(manager, consequence));
    }
  }

  @Command(name = "unlock-key", description = "Display or rotate the unlock key")
  static final class Key extends ClientCommand {
    @Option(
        names = {"-q", "--quiet"},
        description = "Only display the key")
    private boolean quiet;

    @Option(names = "--rotate", description = "Generate a new key and invalidate the old one")
    private boolean rotate;

    @Override
    public Integer call() {
      String key = currentKey(daemon());
      if (key.isEmpty()) {
        throw CliException.failed(
            (rotate ? "cannot rotate because autolock is not turned on" : "no unlock key is set")
                + "; turn autolock on with 'skep swarm update --autolock'");
      }
      if (rotate) {
        key = setNewKey(daemon(), invocation(), "it needs the previous unlock key");
        print(quiet ? "" : "Successfully rotated manager unlock key.\n\n");
        if (!quiet) {
          invocation()
              .printNotice(
                  "Keep the previous key until 'skep node ls' shows all managers as reachable.");
        }
      }
      print(quiet ? key + "\n" : instructions(key));
      return ok();
    }
  }

  @Command(
      name = "unlock",
      description = "Unlock this manager with the key from a prompt or standard input")
  static final class Unlock extends ClientCommand {
    /** Maximum number of bytes read, which is far more than the length of a key. */
    private static final int MAX_INPUT_BYTES = 1024;

    private static final String PROMPT = "Enter unlock key: ";

    @Override
    public Integer call() {
      switch (nodeClient().get("/info", DaemonInfo.class).state()) {
        case "locked" -> nodeClient().post("/swarm/unlock", new UnlockKeyView.Request(readKey()));
        case "inactive" -> throw CliException.failed("This node is not part of a swarm");
        default -> throw CliException.failed("swarm is not locked");
      }
      return ok();
    }

    private String readKey() {
      try {
        if (!invocation().in().equals(System.in) || !InteractiveTerminal.isStdinTerminal()) {
          return readLine();
        }
        try (Closeable _ = InteractiveTerminal.disableEcho()) {
          invocation().err().print(PROMPT);
          invocation().err().flush();
          return readLine();
        } finally {
          invocation().printNotice("");
        }
      } catch (IOException e) {
        throw CliException.failed("error reading from STDIN: " + e.getMessage());
      }
    }

    private String readLine() throws IOException {
      StringBuilder line = new StringBuilder();
      InputStream in = invocation().in();
      for (int c = in.read();
          c >= 0 && c != '\n' && line.length() < MAX_INPUT_BYTES;
          c = in.read()) {
        line.append((char) c);
      }
      return line.toString();
    }
  }
}
