package dev.skep.agent.proxy;

import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.wire.rest.NodeSuspensionsView;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the proxy's files and processes in sync with the desired state. Each pass reads the
 * current state again. Not thread-safe.
 */
final class ProxyReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyReconciler.class);

  /**
   * How long unreferenced files are kept after a change, because a starting container may still be
   * loading the previous configuration.
   */
  private static final Duration FILE_RETENTION = Duration.ofSeconds(2);

  private final ProxyHost host;
  private final ProxyLayout layout;
  private final ProxyDirectory directory;
  private final ConfigInstaller installer;
  private final TrafficMeter meter;
  private final Map<Id, ProxyProcess> processes = new HashMap<>();
  private final Map<Id, Long> drainingSinceNanos = new HashMap<>();
  private final Set<Id> prepared = new HashSet<>();
  private long installedAtNanos = System.nanoTime();

  /**
   * The result of a pass.
   *
   * @param ready the tasks whose containers can be created
   * @param drained whether no worker process sends requests to the draining tasks or waits for them
   * @param settled false if a container is starting or stopping, so that another pass is due soon
   * @param problem what failed, or empty
   */
  record PassResult(Set<Id> ready, boolean drained, boolean settled, Optional<String> problem) {}

  ProxyReconciler(
      ProxyHost host, ProxyLayout layout, ProxyDirectory directory, TrafficMeter meter) {
    this.host = host;
    this.layout = layout;
    this.directory = directory;
    this.installer = new ConfigInstaller(host, layout, directory);
    this.meter = meter;
  }

  /**
   * Runs one pass. Without a configuration, the servers of the previous one are still updated.
   *
   * @param active the proxy tasks that should run
   */
  PassResult reconcile(Set<Id> active, Optional<RenderedConfig> config, ServerSync servers)
      throws IOException, InterruptedException {
    prepared.retainAll(active);
    for (Id task : active) {
      if (!prepared.contains(task)) {
        directory.prepare(task);
        prepared.add(task);
      }
    }
    String text = directory.readConfig();
    String updated = servers.withServers(text);
    if (!updated.equals(text)) {
      directory.write(ProxyService.CONFIG_FILE, Bytes.utf8(updated));
    }
    List<String> problems = new ArrayList<>();
    // Servers come first, because checking and loading a configuration can take seconds.
    boolean drained = syncServers(active, servers, problems);
    String version = RenderedConfig.versionIn(text);
    if (!active.isEmpty() && config.isPresent() && !config.get().version().equals(version)) {
      Optional<String> rejection = installer.install(config.get(), servers);
      rejection.ifPresent(problems::addFirst);
      if (rejection.isEmpty()) {
        version = config.get().version();
        installedAtNanos = System.nanoTime();
      }
    }
    if (version.isEmpty()) {
      return new PassResult(Set.of(), drained, true, problems.stream().findFirst());
    }
    if (reload(active, version, problems)) {
      drained = syncServers(active, servers, problems);
    }
    if (System.nanoTime() - installedAtNanos >= FILE_RETENTION.toNanos()) {
      directory.deleteUnreferenced();
    }
    boolean settled =
        problems.isEmpty()
            && active.containsAll(directory.tasks())
            && active.stream().allMatch(task -> process(task).hasStarted());
    return new PassResult(active, drained, settled, problems.stream().findFirst());
  }

  private boolean syncServers(Set<Id> active, ServerSync servers, List<String> problems)
      throws IOException {
    Set<Id> awaited = awaitedTasks(servers);
    boolean drained = true;
    for (Id task : directory.tasks()) {
      try {
        drained &= !process(task).hasStarted() || process(task).sync(servers, awaited);
      } catch (ConnectException e) {
        // The socket remains after HAProxy has exited. The task's status reports a crash.
        drained &= !active.contains(task);
      } catch (IOException e) {
        drained = false;
        // A proxy that is being stopped can exit at any point of an update.
        if (active.contains(task)) {
          problems.add(describe(e));
        }
      }
    }
    return drained;
  }

  /** Applies the suspensions to all processes, including those of a proxy that is being stopped. */
  NodeSuspensionsView enforce(SuspensionSync suspensions) throws IOException {
    Map<String, Long> versions = new HashMap<>(suspensions.versions());
    boolean known = true;
    for (Id task : directory.tasks()) {
      try {
        if (process(task).hasStarted()) {
          process(task)
              .enforce(suspensions)
              .forEach(host -> versions.put(host, NodeSuspensionsView.DRAINING));
        }
      } catch (IOException e) {
        // A process can exit at any time. One that refuses connections has already exited.
        LOG.debug("cannot apply the suspensions to proxy task {}", task, e);
        known &= e instanceof ConnectException;
      }
    }
    return new NodeSuspensionsView(known, versions);
  }

  /** Returns the draining tasks whose timeout has not expired. */
  private Set<Id> awaitedTasks(ServerSync servers) {
    long now = System.nanoTime();
    drainingSinceNanos.keySet().retainAll(servers.draining());
    return servers.draining().stream()
        .filter(task ->
            now - drainingSinceNanos.computeIfAbsent(task, _ -> now) < DrainGate.TIMEOUT.toNanos())
        .collect(Collectors.toSet());
  }

  /** Returns whether a process was reloaded. */
  private boolean reload(Set<Id> active, String version, List<String> problems)
      throws InterruptedException {
    boolean reloaded = false;
    for (Id task : active) {
      try {
        reloaded |= process(task).hasStarted() && process(task).ensureLoaded(version);
      } catch (IOException e) {
        problems.add(describe(e));
      }
    }
    return reloaded;
  }

  private static String describe(IOException failure) {
    return "cannot update the proxy: %s; see 'skep logs %s'"
        .formatted(failure.getMessage(), ProxyService.NAME);
  }

  /**
   * Deletes the directories that no container uses.
   *
   * @param active the proxy tasks that should run
   */
  void deleteUnused(Set<Id> active) throws IOException, RuntimeFailure {
    List<Id> inactive = directory.tasks().stream().filter(task -> !active.contains(task)).toList();
    if (inactive.isEmpty() && !active.isEmpty()) {
      return;
    }
    Set<Id> inUse =
        host.containers().stream()
            .map(container -> container.handle().task())
            .collect(Collectors.toSet());
    for (Id task : inactive) {
      if (!inUse.contains(task)) {
        directory.delete(task);
        prepared.remove(task);
        processes.remove(task);
        meter.retainWorkers(task, List.of());
      }
    }
    if (active.isEmpty() && inUse.isEmpty()) {
      directory.deleteAll();
    }
  }

  private ProxyProcess process(Id task) {
    return processes.computeIfAbsent(
        task, _ -> new ProxyProcess(task, directory.socket(task), layout, meter));
  }
}
