package dev.skep.net.vrrp;

import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.VrrpFlows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and supervises the node's keepalived, which outlives skepd. It uses no thread, process
 * or file while there are no instances. This class is thread-safe.
 */
public final class Keepalived implements AddressElection {
  /** The time that the holder gets to add a new candidate to its peers. */
  private static final Duration PREFERRED_JOIN_DELAY = Duration.ofSeconds(1);

  /** The other ranks join later. Otherwise the fastest node would win all new addresses. */
  private static final Duration JOIN_DELAY = Duration.ofSeconds(3);

  /** keepalived has failed if it runs no script for this long. Its addresses have expired then. */
  private static final Duration TICK_TIMEOUT = Duration.ofSeconds(6);

  /**
   * A longer time between two calls does not count, because the whole host may have been frozen.
   */
  private static final Duration MAX_CLOCK_STEP = Duration.ofMillis(1500);

  private static final Logger LOG = LoggerFactory.getLogger(Keepalived.class);

  private final NetworkNamespace host;
  private final RuntimeFiles files;
  private final KeepalivedProcess process;
  private final Listener listener;

  /** The {@link #clock} at which the node became able to hold each address, by router ID. */
  private final Map<Integer, Duration> ableSince = new HashMap<>();

  private List<VrrpInstance> configured = List.of();
  private volatile Set<Integer> held = Set.of();
  private @Nullable WatchService events;
  private Duration clock = Duration.ZERO;
  private long lastCallNanos = System.nanoTime();
  private String lastTick = "";
  private Duration lastProgress = Duration.ZERO;
  private Duration nextStart = Duration.ZERO;

  /**
   * Creates an instance that changes nothing until {@link #apply} is called.
   *
   * @param directory a directory for this class alone, which survives skepd but not a reboot
   */
  public Keepalived(NetworkNamespace host, Path directory, Listener listener) {
    this.host = host;
    this.files = new RuntimeFiles(directory.toAbsolutePath());
    this.process = new KeepalivedProcess(host, files);
    this.listener = listener;
    if (process.isRunning()) {
      held = routerIds(readAddresses());
    }
  }

  /**
   * Stops the keepalived that uses a directory, if any, and removes its addresses and files.
   *
   * @throws VrrpException if something cannot be removed
   */
  public static void remove(NetworkNamespace host, Path directory) {
    RuntimeFiles files = new RuntimeFiles(directory.toAbsolutePath());
    try {
      new KeepalivedProcess(host, files).stop();
      files.delete();
    } catch (IOException | UncheckedIOException | KernelException e) {
      throw new VrrpException("cannot remove keepalived: " + e.getMessage(), e);
    }
  }

  /** Returns whether keepalived is in the PATH or in the system's directories. */
  public static boolean isInstalled() {
    return KeepalivedProcess.findProgram().isPresent();
  }

  @Override
  public Set<Integer> held() {
    return held;
  }

  @Override
  public synchronized Set<Integer> joined() {
    return lastTick.isEmpty()
        ? Set.of()
        : configured.stream().map(VrrpInstance::routerId).collect(Collectors.toSet());
  }

  @Override
  public Optional<String> error(int routerId) {
    try {
      return RuntimeFiles.read(files.error(routerId))
          .lines()
          .findFirst()
          .map(line -> line.substring(line.indexOf(' ') + 1));
    } catch (IOException e) {
      return Optional.of("cannot read the state of keepalived: " + e.getMessage());
    }
  }

  @Override
  public synchronized void apply(List<VrrpInstance> instances) {
    long now = System.nanoTime();
    clock = clock.plusNanos(Math.min(now - lastCallNanos, MAX_CLOCK_STEP.toNanos()));
    lastCallNanos = now;
    Map<Boolean, List<VrrpInstance>> bySupport =
        instances.stream()
            .filter(instance -> instance.readiness() != Readiness.UNABLE)
            .sorted(Comparator.comparingInt(VrrpInstance::routerId))
            .collect(Collectors.partitioningBy(KeepalivedConfig::supports));
    try {
      reconcile(bySupport.getOrDefault(true, List.of()));
    } catch (IOException | UncheckedIOException | KernelException e) {
      throw new VrrpException("cannot run keepalived: " + e.getMessage(), e);
    }
    List<VrrpInstance> unsupported = bySupport.getOrDefault(false, List.of());
    if (!unsupported.isEmpty()) {
      throw new VrrpException(
          "keepalived cannot configure %s on interface '%s'; select an interface without special characters in its name"
              .formatted(unsupported.getFirst().address(), unsupported.getFirst().interfaceName()));
    }
  }

  private void reconcile(List<VrrpInstance> able) throws IOException {
    ableSince.keySet().retainAll(able.stream().map(VrrpInstance::routerId).toList());
    if (able.isEmpty()) {
      leaveElections();
      return;
    }
    if (events == null || !Files.exists(files.script())) {
      close();
      files.create();
      watchEvents();
      lastProgress = clock;
    }
    files.writeHeartbeat();
    List<InterfaceAddress> addresses = readAddresses();
    Optional<InterfaceAddress> transport =
        addresses.stream().filter(it -> Member.TUNNEL_RANGE.contains(it.address())).findFirst();
    if (transport.isEmpty()) {
      stop();
      ableSince.clear();
      failIfStalled(
          "device " + DeviceNames.VRRP + " is not ready; check the node's network conditions");
      return;
    }
    supervise(transport.get());
    updateHeld(addresses);
    configure(transport.get(), able);
    host.run(() ->
        VrrpFlows.open(
            DeviceNames.VRRP,
            able.stream().flatMap(it -> it.peers().stream()).distinct().toList()));
    failIfStalled("keepalived is not working; see " + files.log() + " on the node");
  }

  /** Stops a keepalived that has lost a process or its device, or that runs no scripts. */
  private void supervise(InterfaceAddress transport) throws IOException {
    String tick = RuntimeFiles.read(files.tick());
    if (!tick.isEmpty() && !tick.equals(lastTick)) {
      lastProgress = clock;
      nextStart = clock;
    }
    lastTick = tick;
    String config = RuntimeFiles.read(files.config());
    if (Files.exists(files.instances())
        && (!process.isRunning()
            || !config.startsWith(KeepalivedConfig.header(transport))
            || (isStalled() && mayStart()))) {
      if (!tick.isEmpty()) {
        LOG.warn("replacing keepalived, which has exited, hangs, or has lost its device");
      }
      stop();
    }
  }

  private void configure(InterfaceAddress transport, List<VrrpInstance> able) throws IOException {
    boolean running = process.isRunning();
    Optional<Path> program = running ? Optional.empty() : Optional.of(requireProgram());
    String loaded = RuntimeFiles.read(files.loadedConfig());
    List<VrrpInstance> joined =
        able.stream()
            .filter(it -> hasWaited(it) || KeepalivedConfig.contains(loaded, it.routerId()))
            .toList();
    if (joined.isEmpty()) {
      stop();
      lastProgress = clock;
      return;
    }
    // keepalived ignores a reload while it starts.
    if (running ? lastTick.isEmpty() : !mayStart()) {
      return;
    }
    configured = joined;
    writePriorities();
    String config = KeepalivedConfig.render(files, KeepalivedProcess.shell(), transport, joined);
    if (!config.equals(loaded)) {
      RuntimeFiles.replace(files.config(), config);
      if (program.isPresent()) {
        nextStart = clock.plus(TICK_TIMEOUT);
        process.start(program.get());
      } else {
        process.reload();
      }
      RuntimeFiles.replace(files.loadedConfig(), config);
    }
  }

  private Path requireProgram() {
    Optional<Path> program = KeepalivedProcess.findProgram();
    if (program.isEmpty()) {
      lastProgress = clock;
      throw new VrrpException(
          "keepalived is not installed; run 'apt-get install keepalived' or 'dnf install keepalived' on the node");
    }
    return program.get();
  }

  private boolean hasWaited(VrrpInstance instance) {
    Duration waited = clock.minus(ableSince.computeIfAbsent(instance.routerId(), _ -> clock));
    return instance.peers().isEmpty()
        || waited.compareTo(instance.rank() == 0 ? PREFERRED_JOIN_DELAY : JOIN_DELAY) >= 0;
  }

  private boolean mayStart() {
    return clock.compareTo(nextStart) >= 0;
  }

  private boolean isStalled() {
    return clock.minus(lastProgress).compareTo(TICK_TIMEOUT) > 0;
  }

  private void failIfStalled(String message) {
    if (isStalled()) {
      throw new VrrpException(message);
    }
  }

  private void writePriorities() throws IOException {
    if (configured.isEmpty()) {
      return;
    }
    RuntimeFiles.replace(
        files.instances(),
        configured.stream()
            .map(it -> KeepalivedConfig.scriptLine(it, held))
            .collect(Collectors.joining()));
    for (VrrpInstance instance : configured) {
      int id = instance.routerId();
      RuntimeFiles.writeNumber(
          files.priority(id),
          error(id).isPresent() ? 0 : KeepalivedConfig.priority(instance, held.contains(id), held));
    }
  }

  private List<InterfaceAddress> readAddresses() {
    try (NetlinkSocket kernel = NetlinkSocket.open(host, NetlinkSocket.Family.ROUTE)) {
      return kernel.query(InterfaceAddresses.listOf(DeviceNames.VRRP));
    }
  }

  private static Set<Integer> routerIds(List<InterfaceAddress> addresses) {
    return addresses.stream()
        .map(InterfaceAddress::address)
        .filter(KeepalivedConfig.MARKERS::contains)
        .map(marker -> marker.bits() - KeepalivedConfig.MARKERS.first().bits())
        .collect(Collectors.toUnmodifiableSet());
  }

  private void updateHeld(List<InterfaceAddress> addresses) {
    Set<Integer> current = process.isRunning() ? routerIds(addresses) : Set.of();
    if (!current.equals(held)) {
      held = current;
      listener.holdersChanged();
    }
  }

  private void watchEvents() throws IOException {
    WatchService watcher = files.events().getFileSystem().newWatchService();
    try {
      files.events().register(watcher, StandardWatchEventKinds.ENTRY_CREATE);
    } catch (IOException e) {
      watcher.close();
      throw e;
    }
    events = watcher;
    Thread.ofVirtual().name("skep-vrrp").start(() -> receiveEvents(watcher));
  }

  private void receiveEvents(WatchService watcher) {
    try {
      while (true) {
        handleEvents();
        WatchKey key = watcher.take();
        key.pollEvents();
        key.reset();
      }
    } catch (ClosedWatchServiceException | InterruptedException e) {
      // The election has been closed.
    }
  }

  private synchronized void handleEvents() {
    if (events == null) {
      return;
    }
    try {
      Files.deleteIfExists(files.events().resolve("changed"));
      updateHeld(readAddresses());
      writePriorities();
      for (int id : ableSince.keySet()) {
        if (Files.deleteIfExists(files.events().resolve("met-" + id)) && held.contains(id)) {
          listener.metOtherHolder(id);
        }
      }
    } catch (IOException | KernelException e) {
      LOG.warn("cannot read the state of keepalived: {}", e.getMessage());
    }
  }

  private void stop() throws IOException {
    configured = List.of();
    process.stop();
    updateHeld(List.of());
  }

  private void leaveElections() throws IOException {
    close();
    nextStart = clock;
    if (Files.exists(files.directory()) || !configured.isEmpty()) {
      stop();
      files.delete();
    }
  }

  @Override
  public synchronized void close() {
    try {
      if (events != null) {
        events.close();
      }
    } catch (IOException e) {
      LOG.warn("cannot stop watching keepalived: {}", e.getMessage());
    }
    events = null;
  }
}
