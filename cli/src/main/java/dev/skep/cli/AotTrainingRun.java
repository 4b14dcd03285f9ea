package dev.skep.cli;

import dev.skep.cli.client.ClientCryptography;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Runs several commands in one process to train the JVM's ahead-of-time cache during packaging.
 * Each line of standard input is one command, with arguments separated by spaces. The cache
 * contains only the classes loaded by a single process, so the training run must include every
 * command that needs to start quickly.
 *
 * <p>A line such as {@code POST /path BODY} is sent to the daemon as a raw HTTP request, simulating
 * the Docker CLI. A line such as {@code ! nod ls} is a command that must fail.
 */
public final class AotTrainingRun {
  private AotTrainingRun() {}

  /** Runs the commands from standard input. Exits with 0 if all of them succeed. */
  public static void main(String[] arguments) throws IOException {
    ClientCryptography.preload();
    Invocation invocation = Skep.invocation();
    int highestExitCode = 0;
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      int code =
          line.matches("[A-Z]+ /.*") ? send(invocation, line.split(" ", 3)) : run(invocation, line);
      highestExitCode = Math.max(highestExitCode, code);
    }
    System.exit(highestExitCode);
  }

  private static int run(Invocation invocation, String line) {
    if (line.startsWith("! ")) {
      return run(invocation, line.substring(2)) == 0 ? 1 : 0;
    }
    return RootCommand.run(invocation, line.split(" "));
  }

  private static int send(Invocation invocation, String[] fields) throws IOException {
    String body = fields.length > 2 ? fields[2] : "";
    String request =
        "%s %s HTTP/1.1\r\nHost: skepd\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(fields[0], fields[1], body.length(), body);
    try (HijackedConnection daemon =
        invocation.daemon(Map.of()).hijack(request.getBytes(StandardCharsets.US_ASCII))) {
      String response = new String(daemon.input().readAllBytes(), StandardCharsets.UTF_8);
      if (response.startsWith("HTTP/1.1 2")) {
        return 0;
      }
      System.err.println(fields[1] + ": " + response);
      return 1;
    }
  }
}
