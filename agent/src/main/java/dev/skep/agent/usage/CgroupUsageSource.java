package dev.skep.agent.usage;

import dev.skep.agent.runtime.ControlGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads resource usage counters from cgroup v1 or v2 and from {@code /proc}. Each container
 * requires about six small file reads.
 */
public final class CgroupUsageSource implements UsageSource {
  private static final String CPU_CONTROLLER = "cpuacct";
  private static final String MEMORY_CONTROLLER = "memory";

  /**
   * The length of a {@code /proc/stat} tick, which is the same on every architecture that Docker
   * supports.
   */
  private static final long TICK_NANOS = Duration.ofMillis(10).toNanos();

  /** Indexes of the idle and iowait columns in the first line of {@code /proc/stat}. */
  private static final int IDLE_COLUMN = 3;

  private static final int IOWAIT_COLUMN = 4;

  /**
   * Index of the steal column in {@code /proc/stat}. Later columns are ignored because their time
   * is already counted in earlier columns.
   */
  private static final int STEAL_COLUMN = 7;

  private static final long KIB = 1024;
  private static final long NANOS_PER_MICRO = 1000;

  private final Path proc;
  private final Path groups;

  /** Creates a source that uses the host's standard /proc and cgroup mount points. */
  public CgroupUsageSource() {
    this(Path.of("/proc"), Path.of("/sys/fs/cgroup"));
  }

  /** Creates a source that uses the given proc and cgroup mount points. */
  CgroupUsageSource(Path proc, Path groups) {
    this.proc = proc;
    this.groups = groups;
  }

  @Override
  public HostCounters host() {
    try {
      String stat = Files.readString(proc.resolve("stat"));
      String memory = Files.readString(proc.resolve("meminfo"));
      long[] ticks = KernelStatFile.numbers(stat, "cpu ");
      long busy =
          Arrays.stream(ticks).limit(STEAL_COLUMN).sum()
              - ticks[IDLE_COLUMN]
              - ticks[IOWAIT_COLUMN];
      long total = KernelStatFile.number(memory, "MemTotal:");
      return new HostCounters(
          (int) stat.lines().filter(line -> line.matches("cpu\\d.*")).count(),
          busy * TICK_NANOS,
          (total - KernelStatFile.number(memory, "MemAvailable:")) * KIB,
          total * KIB);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read host usage counters from the kernel", e);
    }
  }

  @Override
  public Optional<Instant> startTime(int process) {
    return ProcessHandle.of(process).flatMap(found -> found.info().startInstant());
  }

  @Override
  public Optional<ContainerCounters> container(String container, int process) {
    Path processDirectory = proc.resolve(String.valueOf(process));
    try {
      List<ControlGroup> containerGroups =
          ControlGroup.of(container, Files.readAllLines(processDirectory.resolve("cgroup")));
      Optional<Path> cpuGroup = findDirectory(CPU_CONTROLLER, containerGroups);
      if (cpuGroup.isPresent()) {
        return Optional.of(
            readV1(
                cpuGroup.get(),
                findDirectory(MEMORY_CONTROLLER, containerGroups),
                processDirectory));
      }
      Optional<ControlGroup> unified =
          containerGroups.stream().filter(ControlGroup::isUnified).findFirst();
      // If the process is in none of the container's cgroups, its PID has been reused.
      return unified.isPresent()
          ? Optional.of(readV2(unified.get().directory(groups, ""), processDirectory))
          : Optional.empty();
    } catch (IOException e) {
      // The process has exited in the meantime.
      return Optional.empty();
    }
  }

  private Optional<Path> findDirectory(String controller, List<ControlGroup> containerGroups) {
    return containerGroups.stream()
        .filter(group -> group.hasController(controller))
        .map(group -> group.directory(groups, controller))
        .findFirst();
  }

  private ContainerCounters readV1(Path cpuGroup, Optional<Path> memory, Path process)
      throws IOException {
    long cpu = Long.parseLong(readValue(cpuGroup.resolve("cpuacct.usage")));
    MemoryUsage used =
        memory.isEmpty()
            ? MemoryUsage.UNKNOWN
            : memory(memory.get(), "memory.usage_in_bytes", "total_", "memory.limit_in_bytes");
    return toCounters(cpu, used, process);
  }

  private ContainerCounters readV2(Path group, Path process) throws IOException {
    long cpu = KernelStatFile.number(Files.readString(group.resolve("cpu.stat")), "usage_usec ");
    MemoryUsage used = memory(group, "memory.current", "", "memory.max");
    return toCounters(cpu * NANOS_PER_MICRO, used, process);
  }

  private ContainerCounters toCounters(long cpuNanos, MemoryUsage memory, Path process)
      throws IOException {
    long[] traffic = traffic(process);
    return new ContainerCounters(cpuNanos, memory.bytes(), memory.limit(), traffic[0], traffic[1]);
  }

  /** A container's memory usage and limit, in bytes. The limit is null if there is none. */
  private record MemoryUsage(long bytes, @Nullable Long limit) {
    /**
     * The value used when memory accounting is off, as on kernels booted with {@code
     * cgroup_disable=memory}.
     */
    static final MemoryUsage UNKNOWN = new MemoryUsage(0, null);
  }

  /** Subtracts all file cache. The kernel counts tmpfs files and shared memory separately. */
  private static MemoryUsage memory(Path group, String used, String keyPrefix, String limit)
      throws IOException {
    Path bytes = group.resolve(used);
    if (!Files.exists(bytes)) {
      return MemoryUsage.UNKNOWN;
    }
    String details = Files.readString(group.resolve("memory.stat"));
    long cache =
        KernelStatFile.number(details, keyPrefix + "inactive_file ")
            + KernelStatFile.number(details, keyPrefix + "active_file ");
    return new MemoryUsage(
        Math.max(0, Long.parseLong(readValue(bytes)) - cache), limit(group.resolve(limit)));
  }

  private static String readValue(Path file) throws IOException {
    return Files.readString(file).strip();
  }

  private static @Nullable Long limit(Path file) throws IOException {
    String text = readValue(file);
    return KernelStatFile.isLimit(text) ? Long.valueOf(text) : null;
  }

  /**
   * Returns the bytes received and sent by a container. A container in the host's network namespace
   * reports no traffic.
   */
  private long[] traffic(Path process) throws IOException {
    Path network = Path.of("ns", "net");
    Path hostNamespace = Files.readSymbolicLink(proc.resolve("self").resolve(network));
    return Files.readSymbolicLink(process.resolve(network)).equals(hostNamespace)
        ? new long[2]
        : KernelStatFile.traffic(Files.readString(process.resolve("net/dev")));
  }
}
