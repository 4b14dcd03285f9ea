package dev.skep.cli.command.dashboard;

import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code skep dashboard}, which serves the web dashboard to a local browser. */
@Command(
    name = "dashboard",
    description = "Serve the web dashboard until interrupted and print a one-time sign-in link")
public final class DashboardCommand extends ClientCommand {
  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "Port to listen on at 127.0.0.1 and [::1], or 0 for any free port (default:"
              + " ${DEFAULT-VALUE})")
  private int port = 2370;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (port < 0 || port > 65535) {
      throw CliException.usage("invalid port " + port + ": --port must be between 0 and 65535");
    }
    DaemonClient daemon = clusterClient();
    requireManager(daemon.get("/info", DaemonInfo.class));
    SecureRandom random = new SecureRandom();
    SessionStore sessions = new SessionStore(invocation().clock(), random);
    BrowserRequestFilter filter =
        new BrowserRequestFilter(sessions, randomName(random), randomName(random));
    try (DashboardProxy proxy = new DashboardProxy(filter, daemon, invocation().clock())) {
      String signInUrl =
          "http://" + filter.host() + ":" + proxy.listen(port) + BrowserRequestFilter.SIGN_IN;
      printSignInLink(signInUrl, sessions);
      invocation().flushOutput();
      Thread.ofPlatform().daemon().start(() -> printLinksOnRequest(signInUrl, sessions));
      awaitInterrupt();
    }
    return ok();
  }

  private static String randomName(SecureRandom random) {
    return "skep-" + HexFormat.of().toHexDigits(random.nextLong());
  }

  /** Fails early on a worker, which cannot serve the dashboard, and lists the managers that can. */
  private static void requireManager(DaemonInfo info) {
    if (info.role().equals("worker")) {
      throw CliException.failed(
          "this node is a worker, and the dashboard requires a manager: run 'skep dashboard' on "
              + info.managers().stream()
                  .map(manager -> manager.address().replaceFirst(":\\d+$", ""))
                  .collect(Collectors.joining(" or ")));
    }
  }

  /** Prints a new link for each line of input, until the input ends. */
  private void printLinksOnRequest(String signInUrl, SessionStore sessions) {
    try {
      for (int key = invocation().in().read(); key >= 0; key = invocation().in().read()) {
        if (key == '\n') {
          printSignInLink(signInUrl, sessions);
        }
      }
    } catch (IOException e) {
      invocation().printNotice("warning: cannot read standard input: " + e.getMessage());
    }
  }

  private void printSignInLink(String signInUrl, SessionStore sessions) {
    println(signInUrl + sessions.newLink());
    invocation().out().flush();
  }
}
