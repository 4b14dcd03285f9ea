package dev.skep.agent.docker.host;

import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Builds a node description from kernel and JVM information. It serves as a fallback until the
 * first successful connection to the engine.
 */
public final class HostInfo {
  private static final long NANOS_PER_CPU = 1_000_000_000L;
  private static final long BYTES_PER_KIB = 1024;

  private HostInfo() {}

  /** Returns a node description without the engine's version, labels and plugins. */
  public static Node.Description describe(String skepVersion) {
    String machine = System.getProperty("os.arch", "");
    return Node.Description.unknown(firstLine(Path.of("/proc/sys/kernel/hostname")))
        .withOs(System.getProperty("os.name", "").toLowerCase(Locale.ROOT))
        .withArchitecture(machine.equals("amd64") ? "x86_64" : machine)
        .withNanoCpus(Runtime.getRuntime().availableProcessors() * NANOS_PER_CPU)
        .withMemoryBytes(memoryBytes())
        .withRuntime("docker")
        .withSkepVersion(skepVersion)
        .withFeatureLevel(FeatureLevel.supported())
        .withHeapBytes(Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns the total memory in bytes, from {@code MemTotal} in proc_meminfo(5), or 0 if it is
   * unavailable.
   */
  private static long memoryBytes() {
    String[] fields = firstLine(Path.of("/proc/meminfo")).split("\\s+");
    return fields.length > 1 && fields[0].equals("MemTotal:")
        ? Long.parseLong(fields[1]) * BYTES_PER_KIB
        : 0;
  }

  private static String firstLine(Path file) {
    try (var lines = Files.lines(file)) {
      return lines.findFirst().orElse("").strip();
    } catch (IOException e) {
      return "";
    }
  }
}
