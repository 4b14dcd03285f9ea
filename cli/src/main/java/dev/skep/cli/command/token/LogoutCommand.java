package dev.skep.cli.command.token;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import picocli.CommandLine.Command;

/** Implements {@code skep logout}. The context keeps the ended token, which has the CA pin. */
@Command(name = "logout", description = "End your session")
public final class LogoutCommand extends ClientCommand {
  @Override
  public Integer call() {
    try {
      println("Signed out " + daemon().post("/logout").at("name").text());
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.UNAUTHENTICATED)) {
        throw e;
      }
      println("The session has already ended");
    }
    return ok();
  }
}
