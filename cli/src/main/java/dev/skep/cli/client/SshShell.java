package dev.skep.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * A root shell on a host that runs one command at a time. All commands and uploads share one SSH
 * login, so the user is prompted at most once, and the host needs neither SFTP nor forwarding.
 *
 * <p>A request is one line that starts with a random marker. The response is the command's output,
 * followed by the marker and the exit status. The shell exits on any other line, so it never runs a
 * truncated request or the remainder of an upload.
 *
 * <p>The messages of all exceptions are written for users.
 */
public final class SshShell implements AutoCloseable {
  /** Has the same meaning in all login shells, and no double quotes, which Windows would alter. */
  private static final String REMOTE_COMMAND = "sh -c 'IFS=; set -f; read -r line && eval $line'";

  private static final String REQUEST_LOOP =
      """
      marker=$0 login_user=$1 ssh_connection=$2; cd /; echo "$marker 0"; \
      read -r library || exit; eval "$(echo "$library" | base64 -d)"; set +e; echo "$marker 0"; \
      while read -r start request && [ "$start" = "$marker" ]; do \
      (set -e; eval "$request") 3<&0 </dev/null 2>&1; echo "$marker $?"; done\
      """;

  private static final String BECOME_ROOT =
      """
      unset IFS; sudo=; [ "$(id -u)" = 0 ] || sudo='sudo -n'; echo '%1$s 0'; \
      exec $sudo sh -c %2$s %1$s "$(id -un)" "$SSH_CONNECTION"
      """;

  /** Allows for a slow package mirror, or for uploading a release at 500 kbit/s. */
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(30);

  /** Allows for a list of all bound ports, which is the largest response. */
  private static final int MAX_RESPONSE_CHARS = 4 << 20;

  private final SshTunnel ssh;
  private final Reader responses;
  private final String marker = "skep-" + UUID.randomUUID();

  private SshShell(SshTunnel ssh) {
    this.ssh = ssh;
    this.responses = new InputStreamReader(ssh.input(), UTF_8);
  }

  /**
   * Logs in and becomes root, with {@code sudo} if necessary.
   *
   * @param library shell code that defines functions for later commands; it can read the variables
   *     {@code login_user} and {@code ssh_connection}
   * @throws IOException if the login or {@code sudo} fails
   */
  public static SshShell open(DaemonHost.Ssh host, Map<String, String> environment, String library)
      throws IOException {
    SshShell shell = new SshShell(SshTunnel.openCommand(host, REMOTE_COMMAND, environment));
    shell.handshake(
        BECOME_ROOT.formatted(shell.marker, quote(REQUEST_LOOP)), "cannot log in over SSH");
    shell.handshake(
        "", "cannot become root; log in as root, or let this user run sudo without a password");
    shell.handshake(
        Base64.getEncoder().encodeToString(library.getBytes(UTF_8)) + "\n",
        "cannot start the installer");
    return shell;
  }

  private void handshake(String request, String failure) throws IOException {
    exchange(request, InputStream.nullInputStream(), SshTunnel.INTERACTIVE_LOGIN_TIMEOUT, failure);
  }

  /**
   * Runs a command and returns its standard output and error, without control characters.
   *
   * @param command a function or program and its arguments, without line breaks
   * @param upload data that the command must read completely from file descriptor 3
   * @throws IOException if the command fails or times out, or the connection is lost
   */
  public String run(List<String> command, InputStream upload) throws IOException {
    String request = command.stream().map(SshShell::quote).collect(Collectors.joining(" "));
    if (request.contains("\n")) {
      throw new IOException("an argument contains a line break");
    }
    return exchange(
        marker + " " + request + "\n", upload, COMMAND_TIMEOUT, "the SSH connection was lost");
  }

  private static String quote(String word) {
    return "'" + word.replace("'", "'\\''") + "'";
  }

  private record Response(boolean succeeded, String output) {}

  private String exchange(String request, InputStream upload, Duration timeout, String failure)
      throws IOException {
    Response response;
    try {
      response =
          SshTunnel.inBackground(
                  () -> {
                    send(request, upload);
                    return receive();
                  })
              .get(timeout.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      ssh.awaitFailure();
      throw new IOException(failure + ": " + ssh.closeAndReadErrors("no valid response"), e);
    } catch (TimeoutException e) {
      close();
      throw new IOException("no response within " + timeout.toMinutes() + " minutes", e);
    } catch (InterruptedException e) {
      close();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    if (!response.succeeded()) {
      throw new IOException(
          response.output().isEmpty() ? "a command failed without output" : response.output());
    }
    return response.output();
  }

  private void send(String request, InputStream upload) throws IOException {
    try {
      ssh.output().write(request.getBytes(UTF_8));
      upload.transferTo(ssh.output());
      ssh.output().flush();
    } catch (IOException e) {
      // If the host aborted the upload, its response contains the cause.
      if (ssh.awaitFailure()) {
        throw e;
      }
    }
  }

  private Response receive() throws IOException {
    StringBuilder output = new StringBuilder();
    int lineStart = 0;
    for (int next = responses.read();
        next >= 0 && output.length() < MAX_RESPONSE_CHARS;
        next = responses.read()) {
      if (next == '\n') {
        int end = output.indexOf(marker, lineStart);
        if (end >= 0) {
          return new Response(
              output.substring(end).equals(marker + " 0"),
              SshTunnel.printable(output.substring(0, end)));
        }
        lineStart = output.length();
      }
      output.append((char) next);
    }
    throw new EOFException();
  }

  /** Logs out. A command that is running on the host continues until it ends. */
  @Override
  public void close() {
    ssh.close();
  }
}
