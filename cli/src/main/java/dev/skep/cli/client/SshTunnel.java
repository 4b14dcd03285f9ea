package dev.skep.cli.client;

import dev.skep.cli.platform.Executables;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An {@code ssh} process that forwards a local Unix socket, or its standard streams, to the socket
 * of a remote daemon.
 */
final class SshTunnel implements SocketForwarder {
  private static final String READY = "skep-tunnel-ready";

  /**
   * The remote command. Its output shows that the login has succeeded. It then waits for the end of
   * its input, so that the tunnel ends even if this process is killed.
   */
  private static final String REMOTE_COMMAND = "echo $SSH_CLIENT " + READY + "; cat";

  /** Matches sshd's {@code SSH_CLIENT}: the client's address and port, and the server's port. */
  private static final Pattern CLIENT =
      Pattern.compile("(?m)^([0-9a-fA-F.:]{2,45}) \\d+ \\d+ " + READY);

  /**
   * Options that take precedence over the user's configuration. Connection sharing is disabled,
   * because a shared connection would keep the forwarding and hide its errors. ssh cannot clear
   * only the user's own forwardings, so it must continue if their ports are in use.
   */
  private static final List<String> OPTIONS =
      List.of(
          "-T",
          "-a",
          "-x",
          "-oControlPath=none",
          "-oRemoteCommand=none",
          "-oClearAllForwardings=no",
          "-oExitOnForwardFailure=no",
          "-oConnectTimeout=10",
          "-oServerAliveInterval=10");

  /** Time to log in, including any prompts. It matches the default limit of sshd. */
  static final Duration INTERACTIVE_LOGIN_TIMEOUT = Duration.ofMinutes(2);

  /** Time to log in during shell completion, which blocks the user's shell. */
  private static final Duration BATCH_LOGIN_TIMEOUT = Duration.ofSeconds(4);

  /** Time for ssh to exit and close its standard error. */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(1);

  /** Maximum amount of error output to keep, enough for a login banner and a host key warning. */
  private static final int MAX_ERROR_BYTES = 16 * 1024;

  /** Maximum number of characters that the remote shell's startup files can print. */
  private static final int MAX_STARTUP_CHARS = 64 * 1024;

  private final Process process;
  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  private final Future<Long> errorsEnded;
  private volatile String clientAddress = "";

  private SshTunnel(Process process) {
    this.process = process;
    this.errorsEnded = inBackground(this::readErrors);
  }

  /**
   * Starts {@code ssh} and waits until it has logged in.
   *
   * @param local the path of the local socket, which must not exist
   * @param interactive whether {@code ssh} can prompt on the terminal
   * @throws IOException if the login fails; the message is the error output of {@code ssh}
   */
  static SshTunnel open(
      DaemonHost.Ssh host, Path local, Map<String, String> environment, boolean interactive)
      throws IOException {
    List<String> forwarding = List.of("-L", local + ":" + host.socket());
    SshTunnel tunnel = start(host, forwarding, List.of(REMOTE_COMMAND), environment, interactive);
    Duration timeout = interactive ? INTERACTIVE_LOGIN_TIMEOUT : BATCH_LOGIN_TIMEOUT;
    if (!await(inBackground(tunnel::readUntilReady), timeout, false)) {
      throw new IOException(
          tunnel.closeAndReadErrors(
              "the SSH login did not complete; check that 'ssh' can run commands on this host"));
    }
    return tunnel;
  }

  /** Starts {@code ssh} for one connection on its standard streams. It never prompts. */
  static SshTunnel openStdio(DaemonHost.Ssh host, Map<String, String> environment)
      throws IOException {
    List<String> forwarding = List.of("-W", host.socket());
    return start(host, forwarding, List.of(), environment, false);
  }

  /** Starts {@code ssh} for a remote command that uses the standard streams. It can prompt. */
  static SshTunnel openCommand(DaemonHost.Ssh host, String command, Map<String, String> environment)
      throws IOException {
    return start(host, List.of(), List.of(command), environment, true);
  }

  private static SshTunnel start(
      DaemonHost.Ssh host,
      List<String> forwarding,
      List<String> remoteCommand,
      Map<String, String> environment,
      boolean interactive)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(Executables.find("ssh", environment)));
    command.addAll(OPTIONS);
    if (!interactive) {
      command.add("-oBatchMode=yes");
    }
    if (!host.user().isEmpty()) {
      command.addAll(List.of("-l", host.user()));
    }
    if (host.port() != 0) {
      command.addAll(List.of("-p", String.valueOf(host.port())));
    }
    String hostname = host.host().replaceAll("[\\[\\]]", "");
    command.addAll(forwarding);
    command.addAll(List.of("--", hostname));
    command.addAll(remoteCommand);
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().clear();
    builder.environment().putAll(environment);
    builder.environment().remove("SKEP_TOKEN"); // SendEnv could pass it to the host.
    return new SshTunnel(builder.start());
  }

  /** Returns the data from the host, after {@link #openStdio} or {@link #openCommand}. */
  InputStream input() {
    return process.getInputStream();
  }

  /** Returns the buffered stream to the host, after {@link #openStdio} or {@link #openCommand}. */
  OutputStream output() {
    return process.getOutputStream();
  }

  /** Waits briefly for {@code ssh} to exit, and returns whether it has failed. */
  boolean awaitFailure() {
    return !await(process.onExit(), EXIT_TIMEOUT, process).isAlive() && process.exitValue() != 0;
  }

  private boolean readUntilReady() throws IOException {
    BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
    StringBuilder seen = new StringBuilder();
    for (int next = output.read(); next >= 0; next = output.read()) {
      seen.append((char) next);
      if (seen.indexOf(READY, seen.length() - READY.length()) >= 0) {
        Matcher client = CLIENT.matcher(seen);
        clientAddress = client.find() ? client.group(1) : "";
        return true;
      } else if (seen.length() == MAX_STARTUP_CHARS) {
        break;
      }
    }
    return false;
  }

  /** Keeps the start of the error output, and returns the number of bytes that were discarded. */
  private long readErrors() throws IOException {
    InputStream stream = process.getErrorStream();
    for (int next = stream.read(); next >= 0; next = stream.read()) {
      errors.write(next);
      if (errors.size() == MAX_ERROR_BYTES) {
        break;
      }
    }
    return stream.transferTo(OutputStream.nullOutputStream());
  }

  @Override
  public String clientAddress() {
    return clientAddress;
  }

  @Override
  public boolean isOpen() {
    return process.isAlive();
  }

  /** Ends the tunnel and all of its connections, and waits briefly for {@code ssh} to exit. */
  @Override
  public void close() {
    // Process.destroy() would also close the error stream, and discard its unread output.
    process.toHandle().destroy();
    await(process.onExit(), EXIT_TIMEOUT, process);
  }

  @Override
  public String closeAndReadErrors(String fallback) {
    close();
    // This times out if a child process, such as a ProxyCommand, keeps the stream open.
    await(errorsEnded, EXIT_TIMEOUT, 0L);
    String output = printable(errors.toString(StandardCharsets.UTF_8));
    return output.isEmpty() ? fallback : output;
  }

  /** Removes control characters, so that the host cannot send commands to the terminal. */
  static String printable(String output) {
    return output.replaceAll("[\\p{Cc}&&[^\n]]", "").strip();
  }

  static <T> Future<T> inBackground(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    Thread.ofPlatform().daemon().name("skep-ssh").start(future);
    return future;
  }

  /** Returns the result of a future, or the fallback if it fails or times out. */
  private static <T> T await(Future<T> future, Duration timeout, T fallback) {
    try {
      return future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return fallback;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return fallback;
    }
  }
}
