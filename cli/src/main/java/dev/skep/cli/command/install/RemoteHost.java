package dev.skep.cli.command.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.client.SshShell;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** A host with an open root shell. All methods throw {@link CliException} on failure. */
final class RemoteHost implements AutoCloseable {
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  private final DaemonHost.Ssh address;
  private final Invocation invocation;
  private final SshShell shell;
  private final HostFacts facts;

  /** Logs in and collects the facts, without changing the host. */
  RemoteHost(DaemonHost.Ssh address, Invocation invocation) {
    this.address = address;
    this.invocation = invocation;
    try {
      shell =
          SshShell.open(
              address,
              invocation.environment(),
              "skep_functions_only=1\n" + script("install.sh") + script("remote.sh"));
    } catch (IOException e) {
      throw CliException.failed(explainLoginFailure(address, String.valueOf(e.getMessage())));
    }
    try {
      Instant time = Instant.ofEpochSecond(Long.parseLong(run("date", "+%s")));
      facts =
          HostFacts.parse(
              login(address), Duration.between(invocation.clock().instant(), time), run("facts"));
    } catch (RuntimeException e) {
      shell.close();
      throw e;
    }
  }

  private static String script(String name) throws IOException {
    try (InputStream content = Objects.requireNonNull(RemoteHost.class.getResourceAsStream(name))) {
      return new String(content.readAllBytes(), UTF_8);
    }
  }

  private static String explainLoginFailure(DaemonHost.Ssh address, String error) {
    if (error.contains("HOST IDENTIFICATION HAS CHANGED")) {
      return ("the SSH host key has changed, so the host was reinstalled or the connection is being"
              + " intercepted; run 'ssh ssh://%s' to see the new key and how to accept it")
          .formatted(login(address));
    }
    return error.contains("Host key verification failed")
        ? "the SSH host key is unknown; run 'ssh ssh://%s' once to verify and accept it"
            .formatted(login(address))
        : error;
  }

  /** Parses {@code [ssh://][USER@]HOST[:PORT]}. */
  static DaemonHost.Ssh parse(String argument) {
    // The value is omitted from the message if it could contain a password.
    String invalid =
        "invalid host%s: use [USER@]HOST[:PORT]"
            .formatted(argument.matches(".*:.*@.*") ? "" : " '" + argument + "'");
    try {
      List<DaemonHost> parsed =
          DaemonHost.parseList(argument.contains("://") ? argument : "ssh://" + argument);
      if (parsed.size() == 1 && parsed.getFirst() instanceof DaemonHost.Ssh ssh) {
        return ssh;
      }
    } catch (IllegalArgumentException _) {
      throw CliException.usage(invalid);
    }
    throw CliException.usage(invalid);
  }

  /** Returns the address as {@code [USER@]HOST[:PORT]}, without the path of the daemon's socket. */
  static String login(DaemonHost.Ssh address) {
    return address.url().substring("ssh://".length()).replaceFirst("/.*", "");
  }

  /** Returns the URL of the host's daemon. */
  DaemonHost.Ssh address() {
    return new DaemonHost.Ssh(address.user(), address.host(), address.port(), facts.socket());
  }

  /** Returns whether an address has the host and port of this login, with any user. */
  boolean isAt(DaemonHost.Ssh other) {
    return address.host().equals(other.host()) && address.port() == other.port();
  }

  /** Returns the state of the host at the time of the login. */
  HostFacts facts() {
    return facts;
  }

  /** Returns the current status of the daemon, or empty if it does not respond. */
  Optional<DaemonInfo> daemonInfo() {
    return HostFacts.parseDaemonInfo(run("daemon_info"));
  }

  /** Returns why the daemon is not an active member of its cluster, or empty if it is. */
  Optional<String> daemonProblem() {
    Optional<DaemonInfo> info = daemonInfo();
    if (info.isEmpty()) {
      return Optional.of("skepd does not respond; see 'journalctl -u skepd' on the host");
    }
    return info.filter(it -> !it.state().equals("active"))
        .map(it ->
            "the state of skepd is '%s'%s"
                .formatted(it.state(), it.error().isEmpty() ? "" : ": " + it.error()));
  }

  /** Prints a line of progress. */
  void report(String message) {
    invocation.out().println(facts.hostname() + ": " + message);
    invocation.out().flush();
  }

  /** Calls a function of {@code install.sh} or {@code remote.sh}, and returns its output. */
  String run(String... command) {
    return run(List.of(command), List.of());
  }

  /** Calls a function with additional arguments. */
  String run(List<String> command, List<String> arguments) {
    try {
      return shell.run(
          Stream.concat(command.stream(), arguments.stream()).toList(),
          InputStream.nullInputStream());
    } catch (IOException e) {
      throw CliException.failed(String.valueOf(e.getMessage()).replaceFirst("^Error: ", ""));
    }
  }

  /** Copies an archive to the host's staging directory, unless an intact copy is there. */
  void stage(ReleaseFiles.Archive archive) {
    if (run("is_staged", archive.name(), archive.checksum()).equals("true")) {
      return;
    }
    try (InputStream content = Files.newInputStream(archive.file())) {
      long size = Files.size(archive.file());
      report("copying %s (%d MB)".formatted(archive.name(), size / 1_000_000));
      shell.run(
          List.of("receive", archive.name(), archive.checksum(), Long.toString(size)),
          withProgress(content, size));
    } catch (IOException e) {
      throw CliException.failed("cannot copy " + archive.name() + ": " + e.getMessage());
    }
  }

  private InputStream withProgress(InputStream content, long size) {
    return new FilterInputStream(content) {
      private long sent;
      private Instant lastReport = invocation.clock().instant();

      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = super.read(buffer, offset, length);
        sent += Math.max(count, 0);
        Instant now = invocation.clock().instant();
        if (count > 0 && now.isAfter(lastReport.plus(PROGRESS_INTERVAL))) {
          lastReport = now;
          report("copied " + 100 * sent / size + "%");
        }
        return count;
      }
    };
  }

  @Override
  public void close() {
    shell.close();
  }
}
