package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.data.DataTicket;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.transfer.TransferMessage.Accepted;
import dev.skep.agent.transfer.TransferMessage.Capture;
import dev.skep.agent.transfer.TransferMessage.CheckCapture;
import dev.skep.agent.transfer.TransferMessage.CheckUnchanged;
import dev.skep.agent.transfer.TransferMessage.Copied;
import dev.skep.agent.transfer.TransferMessage.CreateFromPrevious;
import dev.skep.agent.transfer.TransferMessage.Failure;
import dev.skep.agent.transfer.TransferMessage.Heartbeat;
import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.agent.transfer.TransferMessage.ListRounds;
import dev.skep.agent.transfer.TransferMessage.Mark;
import dev.skep.agent.transfer.TransferMessage.Marked;
import dev.skep.agent.transfer.TransferMessage.Measure;
import dev.skep.agent.transfer.TransferMessage.PassDone;
import dev.skep.agent.transfer.TransferMessage.PeerLost;
import dev.skep.agent.transfer.TransferMessage.Promote;
import dev.skep.agent.transfer.TransferMessage.Receive;
import dev.skep.agent.transfer.TransferMessage.Rename;
import dev.skep.agent.transfer.TransferMessage.RoundCommitted;
import dev.skep.agent.transfer.TransferMessage.RoundTooLarge;
import dev.skep.agent.transfer.TransferMessage.Rounds;
import dev.skep.agent.transfer.TransferMessage.Send;
import dev.skep.agent.transfer.TransferMessage.SetAside;
import dev.skep.agent.transfer.TransferMessage.Succeeded;
import dev.skep.agent.transfer.TransferMessage.Usage;
import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves one connection of a {@link TransferServer}, which carries one request of a manager. */
final class TransferSession implements CopyWriter {
  /** The directory next to a copy's data that has the checkpoint and the highest token. */
  static final String STATE_DIRECTORY = "skep-transfer";

  private static final String TOKEN_FILE = "token";

  /** How soon a pass notices that the manager has disconnected, or that the disk is too full. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /** How long the manager has to read the last message and disconnect. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(TransferSession.class);

  private final TransferServer server;
  private final TransferLink link;
  private final CountDownLatch finished = new CountDownLatch(1);
  private final AtomicReference<TransferMessage> status = new AtomicReference<>(new Heartbeat());
  private volatile @Nullable Sandbox sandbox;
  private volatile @Nullable TransferMessage cancellation;
  private volatile boolean receivesRound;
  private volatile long token;
  private volatile boolean aborted;
  private boolean cancelled;
  private final AtomicLong steps = new AtomicLong();

  /**
   * Leads to the other node of a pass, and is the control connection if the manager relays the
   * data. It stays open after a failure, so that the manager receives the cause before the other
   * node can report a lost connection.
   */
  private volatile TransferLink peer;

  /** Is null unless the pass has a data connection. */
  private @Nullable PassLease lease;

  TransferSession(TransferServer server, TransferLink link) {
    this.server = server;
    this.link = link;
    this.peer = link;
  }

  /** Serves the request, and closes the connection. */
  void run() {
    Thread.startVirtualThread(this::sendHeartbeats);
    try (link) {
      TransferMessage response = respond();
      link.send(response);
      // Closing the connection first could make a tunnel drop the response.
      while (lease == null) {
        link.read();
      }
      lease.awaitEnd();
    } catch (IOException _) {
      // The manager has disconnected, which is how every session ends.
    }
  }

  private TransferMessage respond() {
    try {
      return switch (link.read().message()) {
        case Measure request -> measure(request);
        case Send request -> send(request);
        case Receive request -> receive(request);
        case ListRounds request -> listRounds(request);
        case Promote request -> promote(request);
        case RoundCommitted(String volume, String copy, Id round) -> {
          Optional<Path> data = findCopy(volume, copy);
          if (data.isPresent()) {
            roundsOf(data.get(), copy, this::requireNotCancelled).recordCommit(round);
          }
          yield new Succeeded();
        }
        case CreateFromPrevious request -> createFromPrevious(request);
        case SetAside(String volume, String copy, String newName) -> {
          server.withEngine(store -> new VolumeHandover(store).setAside(volume, copy, newName));
          yield new Succeeded();
        }
        case Rename(String volume, String newName, long generation) -> {
          server.withEngine(store -> new VolumeHandover(store).rename(volume, newName, generation));
          yield new Succeeded();
        }
        case Capture request -> {
          try (VolumeCapturer capturer =
              new VolumeCapturer(server, request, this::requireNotCancelled)) {
            yield capturer.run(this::abort);
          }
        }
        case CheckUnchanged request -> checkUnchanged(request);
        case Mark request -> mark(request);
        case CheckCapture request -> VolumeCapturer.check(server, request);
        default -> throw new ProtocolException("received an unexpected request");
      };
    } catch (IOException | RuntimeFailure | KernelException e) {
      return Objects.requireNonNullElseGet(cancellation, () -> failureOf(e));
    } catch (InterruptedException | RuntimeException e) {
      LOG.error("a volume transfer failed", e);
      return new Failure("internal error; see its daemon log for details");
    } finally {
      finished.countDown();
    }
  }

  private void connectToPeer(@Nullable DataTicket ticket) {
    if (ticket != null) {
      peer = PassConnection.open(server.connector(), ticket);
      lease = PassLease.start(link, this::abort);
    }
  }

  private TransferMessage failureOf(Exception e) {
    if (e instanceof PassConnection.LostException) {
      return new PeerLost(String.valueOf(e.getMessage()));
    }
    return receivesRound && e instanceof DiskBudget.ExceededException exceeded
        ? new RoundTooLarge(exceeded.shortage())
        : new Failure(Objects.requireNonNullElseGet(e.getMessage(), e::toString));
  }

  private void requireNotCancelled() throws IOException {
    if (aborted || cancellation != null) {
      throw new IOException("the request was canceled");
    }
  }

  /** A failed write shows that the manager is gone, even while the pass does not read. */
  private void sendHeartbeats() {
    try {
      do {
        link.send(Objects.requireNonNull(status.get()));
      } while (!finished.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
      Thread.sleep(CLOSE_TIMEOUT);
      link.close();
    } catch (IOException | InterruptedException _) {
      abort();
    }
  }

  /** Has its own thread, because a heartbeat blocks while the manager does not read. */
  private void watchDisk(DiskBudget disk) {
    try {
      while (!finished.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        disk.require(0);
      }
    } catch (IOException | KernelException | InterruptedException e) {
      TransferMessage failure = failureOf(e);
      cancellation = failure;
      status.set(failure);
      stopPrograms();
    }
  }

  @Override
  public long token() {
    return token;
  }

  @Override
  public void awaitEnd() throws InterruptedException {
    finished.await();
  }

  @Override
  public void abort() {
    aborted = true;
    link.close();
    peer.close();
    stopPrograms();
  }

  /** Has an effect only once, so that a failed pass can still run programs to save its progress. */
  private synchronized void stopPrograms() {
    Sandbox current = sandbox;
    if (!cancelled && current != null) {
      cancelled = true;
      current.stopPrograms();
    }
  }

  private Sandbox open(Path directory, boolean writable, boolean live)
      throws IOException, InterruptedException {
    Sandbox opened = server.sandbox(directory, writable, live);
    sandbox = opened;
    return opened;
  }

  private StoredVolume original(String name) throws IOException, RuntimeFailure {
    StoredVolume volume =
        server
            .volumes()
            .find(name)
            .filter(it -> !it.incomplete())
            .orElseThrow(() -> new IOException("it has no complete volume " + name));
    if (!volume.isMovable()) {
      throw new IOException(
          "the data of volume %s is on a device, host path or server; use a volume without such options"
              .formatted(name));
    }
    requireNoMounts(volume);
    return volume;
  }

  /** Containers see the files of a mount below the volume's directory, but a sandbox does not. */
  static void requireNoMounts(StoredVolume volume) throws IOException {
    String prefix = Path.of(volume.mountpoint()).toRealPath() + "/";
    String mounts = new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), UTF_8);
    for (String line : mounts.split("\n", -1)) {
      String[] fields = line.split(" ", 6);
      // The mount point is the fifth field, and has octal escapes (proc_pid_mountinfo(5)).
      String path = fields.length < 6 ? "" : fields[4].translateEscapes();
      if (path.startsWith(prefix)) {
        throw new IOException(
            "%s is mounted inside volume %s, and would not be copied; move its files into the volume, and unmount it"
                .formatted(path, volume.name()));
      }
    }
  }

  /** With userns-remap, the engine's data root is named after the IDs of the containers' root. */
  private static String rootOwner(Path volumes) {
    String name = String.valueOf(volumes.resolveSibling("").getFileName());
    return name.matches("\\d+\\.\\d+") ? name : "0.0";
  }

  private Usage measure(Measure request) throws IOException, RuntimeFailure, InterruptedException {
    server.programs();
    Optional<StoredVolume> volume =
        request.original()
            ? Optional.of(original(request.volume()))
            : server
                .volumes()
                .find(request.volume())
                .filter(copy -> copy.isMovable() && copy.incomplete());
    Path root = server.volumes().root();
    if (volume.isEmpty()) {
      return new Usage(0, server.budget(root).availableBytes(), rootOwner(root));
    }
    AtomicLong used = new AtomicLong();
    try (Sandbox opened = open(Path.of(volume.get().mountpoint()), false, true)) {
      opened.list(output -> {
        NulLines lines = new NulLines(output);
        for (String line = lines.next(); line != null; line = lines.next()) {
          used.addAndGet(ListedFile.parse(line).usedBytes());
        }
      });
    }
    Path data = Path.of(volume.get().mountpoint());
    // A pass deletes the redo log if it needs the space.
    return new Usage(
        used.get(),
        server.budget(data).availableBytes() + RedoLog.of(data.resolveSibling("")).size(),
        rootOwner(root));
  }

  private TransferMessage send(Send request)
      throws IOException, RuntimeFailure, InterruptedException {
    connectToPeer(request.ticket());
    StoredVolume volume = original(request.volume());
    Path data = Path.of(volume.mountpoint());
    Id id = request.capture();
    if (id == null) {
      List<VolumeWriter> writers =
          request.live() ? server.volumes().writers(List.of(volume)) : List.of();
      return send(request, data, request.live(), writers);
    }
    CaptureDirectory capture = CaptureDirectory.of(data, CapturePurpose.STANDBY);
    try (CaptureLocks.Lock _ = server.captureLocks().read(capture, id, this::abort)) {
      return send(request, capture.data(), true, List.of());
    }
  }

  private TransferMessage send(
      Send request, Path directory, boolean lowPriority, List<VolumeWriter> writers)
      throws IOException, InterruptedException {
    try (Sandbox opened = open(directory, false, lowPriority)) {
      new VolumeSender(peer, opened, request, this::setProgress, this::reportStep)
          .run(directory, writers);
    }
    return Objects.requireNonNull(status.get());
  }

  private void setProgress(Copied progress) {
    status.updateAndGet(current -> cancellation != null ? current : progress);
  }

  private PassDone receive(Receive request)
      throws IOException, RuntimeFailure, InterruptedException {
    token = request.token();
    receivesRound = request.round() != null;
    connectToPeer(request.ticket());
    try {
      Path data = acquire(request.volume(), request.copy());
      DiskBudget disk = server.budget(data.resolveSibling(""));
      disk.require(0);
      RoundStore rounds = takeOver(data, request.copy(), this::reportStep);
      Thread.startVirtualThread(() -> watchDisk(disk));
      try (Sandbox opened = open(data, true, request.live() || receivesRound)) {
        requireNotRestored(data.resolveSibling(""));
        link.send(new Accepted());
        if (lease != null) {
          lease.awaitConfirmation();
        }
        Path state = data.resolveSibling(STATE_DIRECTORY);
        long changedBytes =
            new VolumeReceiver(
                    peer, opened, state, disk, rounds, request, this::setProgress, this::reportStep)
                .run(() -> hasWriters(request.volume()), this::stopPrograms);
        return new PassDone(changedBytes, peer.receivedBytes());
      }
    } finally {
      server.writers().remove(request.volume(), this);
    }
  }

  /**
   * Shows the manager that long local work has not stalled. Only the change of the number counts.
   */
  private void reportStep() throws IOException {
    requireNotCancelled();
    setProgress(new Copied(0, 0, steps.incrementAndGet()));
  }

  private boolean hasWriters(String volume) throws RuntimeFailure {
    return !server.volumes().writers(server.volumes().find(volume).stream().toList()).isEmpty();
  }

  private Rounds listRounds(ListRounds request)
      throws IOException, RuntimeFailure, InterruptedException {
    token = request.token();
    Optional<Path> data = findCopy(request.volume(), request.copy());
    if (data.isEmpty()) {
      return new Rounds(List.of());
    }
    requireToken(highestToken(data.get()));
    return new Rounds(roundsOf(data.get(), request.copy(), this::requireNotCancelled).list());
  }

  private Succeeded createFromPrevious(CreateFromPrevious request)
      throws IOException, RuntimeFailure, InterruptedException {
    HeldRound round = request.round();
    VolumeHandover.Labeler labeler =
        round == null
            ? null
            : data -> {
              requireUnchangedSinceStamp(request.volume(), data, "switchover");
              Libc.syncFileSystem(data.toString());
              return roundsOf(data, request.copy(), this::requireNotCancelled).describe(round);
            };
    server.withEngine(store ->
        new VolumeHandover(store)
            .createFromPrevious(request.volume(), request.copy(), request.generation(), labeler));
    return new Succeeded();
  }

  private Succeeded checkUnchanged(CheckUnchanged request)
      throws IOException, RuntimeFailure, InterruptedException {
    String name = request.volume();
    StoredVolume volume = original(name);
    if (server.volumes().stamp(name).filter(request.stamp()::isSameInstance).isEmpty()) {
      throw new IOException("its volume %s is not the promoted copy".formatted(name));
    }
    List<VolumeWriter> writers = server.volumes().writers(List.of(volume));
    if (!writers.isEmpty()) {
      throw new IOException(
          "container %s can write to its volume %s".formatted(writers.getFirst().name(), name));
    }
    requireUnchangedSinceStamp(name, Path.of(volume.mountpoint()), "failover");
    return new Succeeded();
  }

  /**
   * The node stamps a volume as outdated after its tasks have stopped for good, and a promoted copy
   * before a task starts on it.
   */
  private void requireUnchangedSinceStamp(String volume, Path data, String operation)
      throws IOException, InterruptedException {
    Instant stamped =
        Files.getLastModifiedTime(data.resolveSibling(VolumeLocator.STAMP_FILE)).toInstant();
    BigDecimal limit =
        BigDecimal.valueOf(stamped.getNano(), 9).add(BigDecimal.valueOf(stamped.getEpochSecond()));
    try (Sandbox opened = open(data, false, true)) {
      opened.list(output -> {
        NulLines lines = new NulLines(output);
        for (String line = lines.next(); line != null; line = lines.next()) {
          ListedFile file = ListedFile.parse(line);
          if (new BigDecimal(file.changed()).compareTo(limit) > 0) {
            throw new IOException(
                "its volume %s was modified after the %s".formatted(volume, operation));
          }
        }
      });
    }
  }

  private Marked mark(Mark request) throws IOException, RuntimeFailure {
    Optional<StoredVolume> volume = server.volumes().find(request.volume());
    if (volume.isEmpty()
        || server
            .volumes()
            .stamp(request.volume())
            .filter(request.stamp()::isSameInstance)
            .isEmpty()) {
      return new Marked(0);
    }
    PositionFile file = new PositionFile(Path.of(volume.get().mountpoint()).resolveSibling(""));
    return new Marked(file.increment(request.expected()).orElse(0));
  }

  private Succeeded promote(Promote request)
      throws IOException, RuntimeFailure, InterruptedException {
    token = request.token();
    try {
      Path data = acquire(request.volume(), request.copy());
      requireNotRestored(data.resolveSibling(""));
      takeOver(data, request.copy(), this::requireNotCancelled)
          .promote(request.round(), request.changed());
      return new Succeeded();
    } finally {
      server.writers().remove(request.volume(), this);
    }
  }

  private RoundStore roundsOf(Path data, String copy, LocalMirror.Cancellation check) {
    // A promotion that a crash has interrupted can leave no data directory.
    DiskBudget disk = server.budget(data.resolveSibling(""));
    return new RoundStore(data, copy, new RoundDirectories(server, disk, check));
  }

  private Optional<Path> findCopy(String volume, String copy) throws RuntimeFailure {
    return server
        .volumes()
        .find(volume)
        .filter(it -> it.isMovable() && it.incomplete() && it.copy().equals(copy))
        .map(it -> Path.of(it.mountpoint()));
  }

  /**
   * Replaces the pass that is writing to a copy, whose manager may have failed unnoticed.
   *
   * @return the copy's data directory
   */
  private Path acquire(String volume, String copy)
      throws IOException, RuntimeFailure, InterruptedException {
    while (true) {
      CopyWriter writer = server.writers().putIfAbsent(volume, this);
      Path data =
          findCopy(volume, copy)
              .orElseThrow(() ->
                  new IOException(
                      "it has no incomplete copy %s of volume %s".formatted(copy, volume)));
      if (writer == null) {
        return data;
      }
      requireToken(writer.token());
      writer.abort();
      writer.awaitEnd();
    }
  }

  /**
   * A restore can put its data into the copy that a deposed leader still writes. It leaves a marker
   * file before it replaces the data directory, and an open sandbox keeps the previous directory.
   */
  private static void requireNotRestored(Path directory) throws IOException {
    try (var markers = Files.newDirectoryStream(directory, "skep-restored-*")) {
      if (markers.iterator().hasNext()) {
        throw new IOException("a restore has replaced the data of the copy");
      }
    }
  }

  /** Locks earlier leaders out of an acquired copy, and finishes what a crash has interrupted. */
  private RoundStore takeOver(Path data, String copy, LocalMirror.Cancellation check)
      throws IOException {
    long highest = highestToken(data);
    requireToken(highest);
    if (token > highest) {
      Path state = AtomicFile.directory(data.resolveSibling(STATE_DIRECTORY));
      AtomicFile.write(state.resolve(TOKEN_FILE), Long.toString(token).getBytes(UTF_8));
    }
    RoundStore rounds = roundsOf(data, copy, check);
    rounds.finishPromotion();
    return rounds;
  }

  private static long highestToken(Path data) throws IOException {
    Path file = data.resolveSibling(STATE_DIRECTORY).resolve(TOKEN_FILE);
    return Files.exists(file) ? Long.parseLong(Files.readString(file)) : -1;
  }

  private void requireToken(long highest) throws IOException {
    if (token < highest) {
      throw new IOException("a newer leader has taken over the copy");
    }
  }
}
