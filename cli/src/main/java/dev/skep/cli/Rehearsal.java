package dev.skep.cli;

import dev.skep.cli.client.Conversation;
import dev.skep.cli.command.Commands;
import dev.skep.cli.command.base.Invocation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * Runs several commands in one process, one per line of standard input, with arguments between
 * blanks. For packaging: the JVM keeps what one process has loaded, so a single process has to do
 * what users do most, to make every one of these commands quick to start.
 *
 * <p>A line such as {@code POST /path BODY} goes to the daemon as it is, as from Docker's own
 * command.
 */
public final class Rehearsal {
  private Rehearsal() {}

  /** Ends with 0 if every command does. */
  public static void main(String[] arguments) throws IOException {
    Invocation invocation = Skep.invocation();
    int worst = 0;
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      int code =
          line.matches("[A-Z]+ /.*")
              ? send(invocation, line.split(" ", 3))
              : Commands.run(invocation, line.split(" "));
      worst = Math.max(worst, code);
    }
    System.exit(worst);
  }

  private static int send(Invocation invocation, String[] words) throws IOException {
    String body = words.length > 2 ? words[2] : "";
    String request =
        "%s %s HTTP/1.1\r\nHost: skepd\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(words[0], words[1], body.length(), body);
    try (Conversation daemon =
        invocation.daemon("").converse(request.getBytes(StandardCharsets.US_ASCII))) {
      String answer = new String(daemon.answers().readAllBytes(), StandardCharsets.UTF_8);
      if (answer.startsWith("HTTP/1.1 2")) {
        return 0;
      }
      System.err.println(words[1] + ": " + answer);
      return 1;
    }
  }
}
