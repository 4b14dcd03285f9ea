package dev.skep.agent.usage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fixture files use the formats of Linux 5.10 and 6.1. */
class CgroupUsageSourceTest {
  private static final String CONTAINER = "c0ffee00".repeat(8);

  private static final String NET_DEV =
      """
      Inter-|   Receive                                                |  Transmit
       face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs
          lo:    9999      99    0    0    0     0          0         0     9999      99    0
        eth0: 1500000    1000    0    0    0     0          0         0   250000     900    0
        eth1:     500       5    0    0    0     0          0         0       70       1    0
      """;

  @TempDir Path files;

  @BeforeEach
  void createProcessFiles() throws IOException {
    write("proc/7/net/dev", NET_DEV);
    link("proc/7/ns/net", "net:[2]");
    link("proc/self/ns/net", "net:[1]");
  }

  private void write(String file, String text) throws IOException {
    Path path = files.resolve(file);
    Files.createDirectories(path.getParent());
    Files.writeString(path, text);
  }

  private void link(String file, String target) throws IOException {
    Path path = files.resolve(file);
    Files.createDirectories(path.getParent());
    Files.deleteIfExists(path);
    Files.createSymbolicLink(path, Path.of(target));
  }

  private CgroupUsageSource counters() {
    return new CgroupUsageSource(files.resolve("proc"), files.resolve("cgroup"));
  }

  private void writeCgroupV2Files(String limit) throws IOException {
    write("proc/7/cgroup", "0::/system.slice/docker-" + CONTAINER + ".scope/inside\n");
    String group = "cgroup/system.slice/docker-" + CONTAINER + ".scope/";
    write(group + "cpu.stat", "usage_usec 2500000\nuser_usec 2000000\nsystem_usec 500000\n");
    write(group + "memory.current", "9000000\n");
    write(
        group + "memory.stat",
        "anon 100\nfile 300\ninactive_anon 5\ninactive_file 400000\nactive_file 600000\n");
    write(group + "memory.max", limit + "\n");
  }

  @Test
  void readsCgroupV2Counters() throws IOException {
    writeCgroupV2Files("max");
    assertThat(counters().container(CONTAINER, 7))
        .contains(new ContainerCounters(2_500_000_000L, 8_000_000, null, 1_500_500, 250_070));
    writeCgroupV2Files("67108864");
    assertThat(counters().container(CONTAINER, 7).orElseThrow().memoryLimitBytes())
        .isEqualTo(64L << 20);
  }

  @Test
  void readsCgroupV1CountersInHybridMode() throws IOException {
    String path = "/docker/" + CONTAINER;
    write("proc/7/cgroup", "4:memory:%1$s\n2:cpu,cpuacct:%1$s\n0::%1$s\n".formatted(path));
    write("cgroup/cpuacct" + path + "/cpuacct.usage", "2500000000\n");
    write("cgroup/memory" + path + "/memory.usage_in_bytes", "9000000\n");
    write(
        "cgroup/memory" + path + "/memory.stat",
        "inactive_file 5\ntotal_cache 7\ntotal_inactive_file 400000\ntotal_active_file 600000\n");
    write("cgroup/memory" + path + "/memory.limit_in_bytes", "9223372036854771712\n");
    assertThat(counters().container(CONTAINER, 7))
        .contains(new ContainerCounters(2_500_000_000L, 8_000_000, null, 1_500_500, 250_070));
  }

  @Test
  void readsCountersWhenMemoryControllerIsDisabled() throws IOException {
    ContainerCounters withoutMemory =
        new ContainerCounters(2_500_000_000L, 0, null, 1_500_500, 250_070);
    write("proc/7/cgroup", "0::/docker/" + CONTAINER + "\n");
    write("cgroup/docker/" + CONTAINER + "/cpu.stat", "usage_usec 2500000\n");
    assertThat(counters().container(CONTAINER, 7)).contains(withoutMemory);

    write("proc/7/cgroup", "2:cpu,cpuacct:/docker/%1$s\n0::/docker/%1$s\n".formatted(CONTAINER));
    write("cgroup/cpuacct/docker/" + CONTAINER + "/cpuacct.usage", "2500000000\n");
    assertThat(counters().container(CONTAINER, 7)).contains(withoutMemory);
  }

  @Test
  void excludesHostTrafficForContainerOnHostNetwork() throws IOException {
    writeCgroupV2Files("max");
    link("proc/7/ns/net", "net:[1]");
    assertThat(counters().container(CONTAINER, 7).orElseThrow().receivedBytes()).isZero();
  }

  @Test
  void ignoresReusedOrMissingPid() throws IOException {
    write("proc/7/cgroup", "0::/user.slice\n");
    assertThat(counters().container(CONTAINER, 7)).isEmpty();
    assertThat(counters().container(CONTAINER, 8)).isEmpty();
  }

  @Test
  void readsHostCounters() throws IOException {
    write("proc/stat", "cpu  100 20 30 5000 700 1 2 9 0 0\ncpu0 50 0 0 0\ncpu1 50 0 0 0\n");
    write("proc/meminfo", "MemTotal:  8000 kB\nMemFree:  1000 kB\nMemAvailable:   3000 kB\n");
    assertThat(counters().host())
        .isEqualTo(new HostCounters(2, 1_530_000_000L, 5000 << 10, 8000 << 10));
  }

  @Test
  void readsPlausibleCountersFromRealHost() {
    HostCounters host = new CgroupUsageSource().host();
    assertThat(host.cores()).isPositive();
    assertThat(host.cpuNanos()).isPositive();
    assertThat(host.memoryBytes()).isBetween(1L, host.memoryTotalBytes());
    assertThat(new CgroupUsageSource().startTime((int) ProcessHandle.current().pid())).isPresent();
  }
}
