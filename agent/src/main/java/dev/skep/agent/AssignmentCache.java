package dev.skep.agent;

import dev.skep.agent.disk.EvictionHold;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.Task;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.api.wire.codec.SessionCodec;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the node's latest assignments, task statuses, networks and pulled images in a single
 * file. The file never contains secret or config data.
 *
 * <p>The agent uses the cache when no manager responds, so that it can restore tasks after a reboot
 * without rerunning terminated ones. Losing the file is harmless, because a manager can send the
 * state again.
 */
public final class AssignmentCache {
  private static final Logger LOG = LoggerFactory.getLogger(AssignmentCache.class);

  /**
   * Format version, stored in the first byte of the file. A different value means that an
   * incompatible build wrote the file.
   */
  private static final int FORMAT_VERSION = 4;

  /**
   * Maximum size of one section in bytes. This far exceeds any real node's assignments, so a larger
   * section means that the file is corrupt.
   */
  private static final int MAX_SECTION_BYTES = 1 << 28;

  /** The image name that ends the image section. */
  private static final String END_OF_IMAGES = "";

  /** Maximum delay before a change is written to disk. */
  private static final Duration SAVE_DELAY = Duration.ofSeconds(1);

  private final @Nullable Path file;

  /**
   * The agent state stored in the cache file.
   *
   * @param epoch the runtime's boot epoch when the state was saved, used to detect a reboot
   * @param tasks the assigned tasks
   * @param statuses the last reported status of each task
   * @param networks the node's networks as last received from a manager
   * @param volumes the instructions for the node's volumes
   * @param images the last-used time of each image that skep pulled
   * @param holds the services whose tasks are delayed after an eviction
   * @param pressure the node's disk pressure, or null if it has none
   */
  record CachedState(
      String epoch,
      List<AssignedTask> tasks,
      Map<Id, Task.Status> statuses,
      NodeNetworks networks,
      List<AssignedVolume> volumes,
      Map<String, Instant> images,
      List<EvictionHold> holds,
      @Nullable DiskPressure pressure) {
    CachedState(
        String epoch,
        List<AssignedTask> tasks,
        Map<Id, Task.Status> statuses,
        NodeNetworks networks,
        List<AssignedVolume> volumes,
        Map<String, Instant> images) {
      this(epoch, tasks, statuses, networks, volumes, images, List.of(), null);
    }

    CachedState {
      holds = List.copyOf(holds);
      tasks = List.copyOf(tasks);
      statuses = Map.copyOf(statuses);
      volumes = List.copyOf(volumes);
      images = Map.copyOf(images);
    }
  }

  private AssignmentCache(@Nullable Path file) {
    this.file = file;
  }

  /** Returns a cache backed by the given file. The parent directory must exist. */
  public static AssignmentCache inFile(Path file) {
    return new AssignmentCache(file);
  }

  /** Returns a cache that stores nothing, for nodes without a disk, such as simulated nodes. */
  public static AssignmentCache none() {
    return new AssignmentCache(null);
  }

  /** Returns the saved state that DNS needs, or empty if the file is missing or unreadable. */
  public Optional<DnsState> loadDnsState() {
    return load().map(state -> new DnsState(state.networks(), state.tasks()));
  }

  /** Returns the last saved state, or empty if the file is missing or unreadable. */
  Optional<CachedState> load() {
    if (file == null || !Files.exists(file)) {
      return Optional.empty();
    }
    try (DataInputStream input = new DataInputStream(Files.newInputStream(file))) {
      int format = input.readUnsignedByte();
      if (format != FORMAT_VERSION) {
        throw new IOException("unknown format version " + format);
      }
      String epoch = input.readUTF();

      if (SessionCodec.decode(section(input)) instanceof Assignments assignments
          && SessionCodec.decode(section(input)) instanceof Reports reports
          && SessionCodec.decode(section(input))
              instanceof SessionMessage.AssignedVolumes(var volumes)) {
        Map<Id, Task.Status> statuses =
            reports.tasks().stream()
                .collect(Collectors.toMap(TaskReport::task, TaskReport::status));
        NodeNetworks networks = networks(input);
        Map<String, Instant> images = images(input);
        @Nullable DiskPressure pressure = pressure(input);
        return Optional.of(
            new CachedState(
                epoch,
                assignments.put(),
                statuses,
                networks,
                volumes,
                images,
                holds(input),
                pressure));
      }
      throw new IOException("unexpected message type in cache file");
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "ignoring unreadable assignment cache {}; the managers will resend the assignments: {}",
          file,
          e.toString());
      return Optional.empty();
    }
  }

  /**
   * Reads the network section of the cache file. Files written by earlier versions do not contain
   * this section.
   */
  private static NodeNetworks networks(DataInputStream input) throws IOException {
    if (input.available() == 0) {
      return NetworkReconciler.EMPTY;
    }
    if (SessionCodec.decode(section(input)) instanceof Networks message) {
      List<NetworkStateLine> lines = NetworkEdit.apply(List.of(), message.edits());
      return NetworkStateLine.parse(
          message.revision(), message.port(), message.encryptionPort(), lines);
    }
    throw new IOException("unexpected message type in cache file");
  }

  /**
   * Reads the image section of the cache file. Files written by earlier versions do not contain
   * this section.
   */
  private static Map<String, Instant> images(DataInputStream input) throws IOException {
    Map<String, Instant> images = new HashMap<>();
    while (input.available() > 0) {
      String name = input.readUTF();
      if (name.equals(END_OF_IMAGES)) {
        break;
      }
      images.put(name, Instant.ofEpochSecond(input.readLong()));
    }
    return images;
  }

  private static @Nullable DiskPressure pressure(DataInputStream input) throws IOException {
    return input.available() > 0 && input.readBoolean()
        ? new DiskPressure(Content.valueOf(input.readUTF()), input.readBoolean(), input.readInt())
        : null;
  }

  private static List<EvictionHold> holds(DataInputStream input) throws IOException {
    List<EvictionHold> holds = new ArrayList<>();
    while (input.available() > 0) {
      if (!(SessionCodec.decode(section(input)) instanceof Assignments evicted)
          || evicted.put().isEmpty()) {
        throw new IOException("unexpected message type in cache file");
      }
      int count = input.readInt();
      Instant at = Instant.ofEpochSecond(input.readLong());
      String disk = input.readUTF();
      @Nullable Content fullDisk = disk.isEmpty() ? null : Content.valueOf(disk);
      holds.add(new EvictionHold(evicted.put().getFirst(), count, at, fullDisk, input.readUTF()));
    }
    return holds;
  }

  /**
   * Returns a task that saves after a short delay, so that a burst of changes results in one write.
   */
  CoalescingTask delayedSave(AgentScheduler scheduler, Supplier<CachedState> stateSupplier) {
    CoalescingTask save = scheduler.coalescing(() -> save(stateSupplier));
    return new CoalescingTask(run -> scheduler.schedule(SAVE_DELAY, run), save::request);
  }

  /**
   * Saves the current state. The file is replaced atomically, so readers see either the old or the
   * new state, even after a crash.
   */
  synchronized void save(Supplier<CachedState> stateSupplier) {

    if (file != null) {
      write(file, stateSupplier.get());
    }
  }

  private static void write(Path file, CachedState state) {
    try {
      AtomicFile.write(file, encode(state));
    } catch (IOException e) {
      LOG.warn(
          "cannot write assignment cache {}, so tasks will not be restored after a reboot if no"
              + " manager is reachable; check the disk: {}",
          file,
          e.toString());
    }
  }

  private static byte[] encode(CachedState state) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(FORMAT_VERSION);
    out.writeUTF(state.epoch());

    // Registry credentials are not cached. An agent that starts without a manager uses the images
    // that are already on the node.
    List<AssignedTask> tasks =
        state.tasks().stream().map(task -> task.withLogins(List.of())).toList();
    section(out, new Assignments(0, true, tasks, List.of(), List.of()));
    List<TaskReport> reports =
        state.statuses().entrySet().stream()
            .map(entry -> new TaskReport(entry.getKey(), entry.getValue()))
            .toList();
    section(out, new Reports(0, reports));
    section(out, new SessionMessage.AssignedVolumes(state.volumes()));
    NodeNetworks networks = state.networks();
    List<NetworkEdit> all = List.of(new NetworkEdit(0, 0, NetworkStateLine.of(networks)));
    section(
        out, new Networks(0, networks.revision(), networks.port(), networks.encryptionPort(), all));
    for (Map.Entry<String, Instant> image : state.images().entrySet()) {
      out.writeUTF(image.getKey());
      out.writeLong(image.getValue().getEpochSecond());
    }
    out.writeUTF(END_OF_IMAGES);
    @Nullable DiskPressure pressure = state.pressure();
    out.writeBoolean(pressure != null);
    if (pressure != null) {
      out.writeUTF(pressure.content().name());
      out.writeBoolean(pressure.inodes());
      out.writeInt(pressure.limitPercent());
    }
    for (EvictionHold hold : state.holds()) {
      section(out, new Assignments(0, true, List.of(hold.evicted()), List.of(), List.of()));
      out.writeInt(hold.count());
      out.writeLong(hold.at().getEpochSecond());
      out.writeUTF(hold.fullDisk() == null ? "" : hold.fullDisk().name());
      out.writeUTF(hold.cause());
    }
    return bytes.toByteArray();
  }

  private static void section(DataOutputStream out, SessionMessage message) throws IOException {
    byte[] bytes = SessionCodec.encode(message);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] section(DataInputStream input) throws IOException {
    int length = input.readInt();
    if (length < 0 || length > MAX_SECTION_BYTES) {
      throw new IOException("invalid section length: " + length + " bytes");
    }
    byte[] bytes = input.readNBytes(length);
    if (bytes.length < length) {
      throw new IOException("cache file is truncated");
    }
    return bytes;
  }
}
