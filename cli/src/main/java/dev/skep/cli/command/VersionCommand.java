package dev.skep.cli.command;

import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * Implements {@code skep version}. If the class cache cannot be used, the launcher script passes
 * the reason in the {@code skep.uncached} system property.
 */
@Command(name = "version", description = "Show the client and server versions")
final class VersionCommand extends ClientCommand {
  @Override
  public Integer call() {
    println("Client: skep " + SkepVersion.current());
    @Nullable String uncachedReason = System.getProperty("skep.uncached");
    if (uncachedReason != null) {
      println("Startup is slow because the class cache is not in use. " + uncachedReason);
    }
    try {
      println("Server: skepd " + daemon().get("/info", DaemonInfo.class).version());
    } catch (DaemonException e) {
      // Do not fail, because users also run this command to check whether the daemon is running.
      println("Server: " + e.getMessage());
    }
    return ok();
  }
}
