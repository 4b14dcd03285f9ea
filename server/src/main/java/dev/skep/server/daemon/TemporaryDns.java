package dev.skep.server.daemon;

import dev.skep.agent.AssignmentCache;
import dev.skep.agent.DnsState;
import dev.skep.net.dns.DnsServer;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.sockets.ListeningSockets;
import dev.skep.server.cluster.membership.MemberFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the DNS queries of this node's containers during a planned restart of the daemon, which
 * can take longer than a resolver waits.
 *
 * <p>Before it stops, the daemon starts {@code skepd --temporary-dns MARKER ASSIGNMENTS}. That
 * process reads from the daemon's own sockets and answers from the assignment cache. It exits with
 * the sockets' holder: when the next daemon takes over, or one minute after the daemon's exit.
 *
 * <p>During an upgrade or a downgrade, the two processes belong to different releases. The
 * arguments must therefore not change. If the process fails, queries wait in the kernel instead.
 */
final class TemporaryDns {
  /** The first argument of the process. */
  static final String FLAG = "--temporary-dns";

  private static final String READY = "ready";

  /** Long enough for an overloaded host. The process normally starts in less than a second. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryDns.class);

  private TemporaryDns() {}

  /** Starts the process, and waits until it answers queries or has exited. Only logs a failure. */
  static void start(Settings settings) throws InterruptedException {
    Path assignments = new MemberFiles(settings.dataDir()).assignments();
    if (settings.simulated() || !Files.exists(assignments)) {
      return;
    }
    // An upgrade has already replaced the files, so only the new launcher can start the runtime.
    Path launcher = Path.of(System.getProperty("java.home")).resolveSibling("bin/skepd");
    Path marker = HostNetwork.dnsMarker(Daemon.socketMarkers(settings));
    ProcessBuilder command =
        new ProcessBuilder(launcher.toString(), FLAG, marker.toString(), assignments.toString())
            .redirectError(Redirect.INHERIT);
    // The daemon's options may reserve a large heap or open a port.
    command.environment().keySet().removeAll(List.of("SKEPD_JAVA_OPTS", "NOTIFY_SOCKET"));
    try {
      Process process = command.start();
      Thread reader = Thread.ofPlatform().daemon().start(() -> awaitOutput(process));
      if (!reader.join(START_TIMEOUT)) {
        process.destroyForcibly();
        throw new IOException("it did not start within " + START_TIMEOUT.toSeconds() + " s");
      }
    } catch (IOException e) {
      warn(e);
    }
  }

  private static void awaitOutput(Process process) {
    try {
      // The JVM can print warnings first.
      var _ = process.inputReader().lines().anyMatch(READY::equals);
    } catch (UncheckedIOException e) {
      // The process was killed.
    }
  }

  /**
   * Runs the process, which prints {@link #READY} when it answers queries. Returns immediately if
   * the node has no DNS sockets.
   *
   * @param marker the marker file of the DNS sockets' holder
   * @param assignments the assignment cache, which is read again whenever it changes
   */
  static void run(Path marker, Path assignments) {
    try (ListeningSockets sockets = ListeningSockets.borrow(marker)) {
      if (sockets.isHeld()) {
        serve(sockets, HostNetwork.engineNameServers(marker.resolveSibling("")), assignments);
      }
    } catch (IOException | KernelException | InterruptedException e) {
      warn(e);
    }
  }

  private static void serve(ListeningSockets sockets, Path engineServers, Path assignments)
      throws IOException, InterruptedException {
    try (DnsServer server =
        new DnsServer(DnsServer.Settings.forLocalHost(engineServers), sockets)) {
      @Nullable FileTime loaded = null;
      while (sockets.isHeld()) {
        FileTime modified = Files.getLastModifiedTime(assignments);
        if (!modified.equals(loaded)) {
          DnsState state =
              AssignmentCache.inFile(assignments)
                  .loadDnsState()
                  .orElseThrow(() -> new IOException("cannot read " + assignments));
          server.disableForwardingFor(state::hasNameservers);
          server.update(state.networks());
          if (loaded == null) {
            LOG.info("a temporary process answers DNS queries while skepd restarts");
            System.out.println(READY);
          }
          loaded = modified;
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  private static void warn(Exception cause) {
    LOG.warn(
        "the temporary DNS server failed, so queries wait until skepd has restarted: {}",
        cause.toString());
  }
}
