package dev.skep.server.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.skep.api.crypto.NativeCryptography;
import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.SkepVersion;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.UnixDatagram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The entry point of the daemon. */
public final class Skepd {
  private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(Skepd.class);

  private Skepd() {}

  /**
   * Runs the daemon until it receives a termination signal.
   *
   * @param arguments the command-line flags; see {@code --help}
   */
  public static void main(String[] arguments) {
    List<String> flags = List.of(arguments);
    if (flags.contains("--help") || flags.contains("-h")) {
      System.out.print(Settings.help());
      return;
    }
    if (flags.contains("--version")) {
      System.out.println("skepd version " + SkepVersion.current());
      System.out.println("feature level " + FeatureLevel.supported());
      return;
    }
    if (flags.size() == 3 && flags.getFirst().equals(TemporaryDns.FLAG)) {
      TemporaryDns.run(Path.of(flags.get(1)), Path.of(flags.get(2)));
      return;
    }
    try {
      run(flags);
    } catch (StartupException e) {
      System.err.println("skepd: " + e.getMessage());
      System.exit(e.exitCode());
    } catch (RuntimeException e) {
      // Exit explicitly after an unexpected error. Otherwise, threads that were already started
      // would keep a partially initialized daemon alive.
      LOG.error("skepd failed to start", e);
      System.exit(StartupException.FAILURE);
    }
  }

  private static void run(List<String> arguments) throws StartupException {
    List<String> flags = new ArrayList<>(arguments);
    boolean cleanup = flags.remove("--cleanup");
    boolean validate = flags.remove("--validate");
    Settings settings = Settings.read(flags, Settings.DEFAULT_FILE, System.getenv());
    if (validate) {
      DataDirectory.checkFeatureLevel(settings.dataDir());
      System.out.println("configuration OK");
      return;
    }
    if (LoggerFactory.getLogger("dev.skep") instanceof Logger logger) {
      logger.setLevel(Level.valueOf(settings.logLevel()));
    }
    if (cleanup) {
      HostCleanup.run(settings);
      return;
    }
    // The start script sets this property.
    @Nullable String cacheWarning = System.getProperty("skep.uncached");
    if (cacheWarning != null) {
      LOG.warn(
          "skepd is starting without its class cache, so startup will be slow. {}", cacheWarning);
    }
    if (!settings.simulated()) {
      protectFromOomKiller();
    }
    installNativeCryptography();
    settings.httpProxy().installCredentials();
    settings.httpProxy().http().ifPresent(proxy -> LOG.info("HTTP requests use {}", proxy));
    settings.httpProxy().https().ifPresent(proxy -> LOG.info("HTTPS requests use {}", proxy));
    serve(new Daemon(settings), settings);
  }

  /**
   * Makes the kernel kill tasks before this process, also without the systemd unit. Containers do
   * not inherit the score, because the engine starts them. A configured score is kept.
   */
  private static void protectFromOomKiller() {
    Path score = Path.of("/proc/self/oom_score_adj");
    try {
      if (Files.readString(score).strip().equals("0")) {
        Files.writeString(score, "-900");
      }
    } catch (IOException e) {
      LOG.info("cannot protect skepd from the OOM killer: {}", e.getMessage());
    }
  }

  /** Reports readiness to systemd, if it started this process. See sd_notify(3). */
  private static void notifyReady() {
    @Nullable String socket = System.getenv("NOTIFY_SOCKET");
    if (socket == null) {
      return;
    }
    try {
      UnixDatagram.send(socket, "READY=1");
    } catch (KernelException e) {
      LOG.warn("cannot report readiness to systemd: {}", e.getMessage());
    }
  }

  /** Prepares the exit if systemd restarts or stops the daemon, or shuts down the host. */
  private static void depart(Daemon daemon, Settings settings) {
    try {
      String jobs = SystemdJobs.list();
      Optional<Node.Departure.Kind> kind = SystemdJobs.parse(jobs);
      if (kind.equals(Optional.of(Node.Departure.Kind.RESTART))) {
        TemporaryDns.start(settings);
      }
      if (kind.isPresent()) {
        daemon.depart(kind.get());
      } else if (SystemdJobs.stopsDaemon(jobs)) {
        // Without the daemon, the node would keep sending clients to outdated tasks.
        daemon.handOverAddresses();
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      LOG.warn("cannot announce a restart or a host shutdown to the cluster: {}", e.toString());
    }
  }

  /** Blocks until a termination signal has shut down the daemon. */
  static void serve(Daemon daemon, Settings settings) {
    CountDownLatch stopped = new CountDownLatch(1);
    Runtime.getRuntime()
        .addShutdownHook(
            Thread.ofPlatform()
                .name("skep-shutdown")
                .unstarted(() -> {
                  LOG.info("shutting down");
                  depart(daemon, settings);
                  daemon.close();
                  stopped.countDown();
                }));
    notifyReady();
    HeapTrimmer heap = HeapTrimmer.forCurrentProcess();
    try {
      while (!stopped.await(HeapTrimmer.CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        heap.trimIfDue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Makes the native library the preferred provider of the process, or logs why it is unavailable.
   */
  static void installNativeCryptography() {
    try {
      Security.insertProviderAt(new NativeCryptography(), 1);
      LOG.info("native cryptography is enabled");
    } catch (GeneralSecurityException | LinkageError | RuntimeException e) {
      LOG.warn(
          "native cryptography is unavailable, so transfers of volumes and images are slower: {}; reinstall skep on a file system that is not mounted with noexec",
          e.toString());
    }
  }
}
