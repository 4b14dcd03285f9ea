package dev.skep.server.daemon;

import dev.skep.agent.docker.DockerRuntime;
import dev.skep.agent.fencing.WatchdogMain;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.NetworkSupport;
import dev.skep.net.vrrp.Keepalived;
import dev.skep.net.vrrp.VrrpException;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code skepd --cleanup}, which removes the containers, networks, mounts, and helper
 * processes that outlive the daemon.
 *
 * <p>Like {@code swarm leave}, it reconciles the engine and the kernel with an empty list of
 * networks. It does not read or change the membership files, so it also works on a locked or
 * damaged node.
 */
final class HostCleanup {
  /** Timeout for the kernel changes, which take a fraction of a second per network. */
  private static final Duration KERNEL_TIMEOUT = Duration.ofMinutes(2);

  private final Settings settings;
  private final List<String> failures = new ArrayList<>();

  private HostCleanup(Settings settings) {
    this.settings = settings;
  }

  /**
   * Runs all steps, even if one of them fails. It is safe to call this method again.
   *
   * @throws StartupException if the daemon is running or a step failed
   */
  static void run(Settings settings) throws StartupException {
    if (settings.simulated()) {
      // The containers and networks on this host belong to another daemon.
      throw StartupException.usage("--cleanup cannot be used with the simulated runtime");
    }
    if (!NetworkSupport.isPermitted()) {
      throw StartupException.failure("--cleanup requires root");
    }
    HostCleanup cleanup = new HostCleanup(settings);
    try (Closeable _ = DataDirectory.lock(settings.dataDir())) {
      cleanup.removeFloatingAddresses();
      cleanup.removeContainers();
      cleanup.removeKernelNetworks();
      Libc.unmountIfMounted(settings.dataDir().resolve(DockerRuntime.TASK_FILES).toString());
    } catch (IOException | KernelException e) {
      cleanup.failures.add(String.valueOf(e.getMessage()));
    }
    if (!cleanup.failures.isEmpty()) {
      throw StartupException.failure(
          "cleanup is incomplete: " + String.join("; ", cleanup.failures));
    }
  }

  private void removeFloatingAddresses() {
    try {
      Keepalived.remove(
          NetworkNamespace.CURRENT, HostNetwork.vrrpDirectory(Daemon.socketMarkers(settings)));
    } catch (VrrpException e) {
      failures.add(String.valueOf(e.getMessage()));
    }
  }

  private void removeContainers() {
    // This runtime has a placeholder node ID, so it treats all task containers as those of a
    // previous ID. It stops and removes them before the networks, and keeps their volumes.
    try (ContainerRuntime runtime = HostRuntime.probeRuntime(settings)) {
      runtime.ensureNetworks(List.of());
      runtime.releaseVolumes();
      // The watchdog must keep running for as long as a singleton's container might exist.
      stopWatchdog();
    } catch (RuntimeFailure e) {
      failures.add("cannot remove the containers and their networks: " + e.message());
    }
  }

  private void stopWatchdog() {
    List<String> expected =
        List.of(WatchdogMain.class.getName(), HostRuntime.watchdogDirectory(settings).toString());
    ProcessHandle.allProcesses()
        .filter(process ->
            process
                .info()
                .arguments()
                .filter(all -> List.of(all).containsAll(expected))
                .isPresent())
        .forEach(ProcessHandle::destroyForcibly);
  }

  private void removeKernelNetworks() {
    // The address and port of the data path are unused, because no tunnel is created.
    try (DataPlane dataPlane = Daemon.hostNetworks(settings).open("127.0.0.1").dataPlane()) {
      dataPlane
          .reconcile(new NodeNetworks(1, 0, List.of()))
          .toCompletableFuture()
          .orTimeout(KERNEL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
          .join();
    } catch (CompletionException e) {
      failures.add("cannot remove the network devices and rules: " + e.getCause());
    }
  }
}
