package dev.skep.agent.fencing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A monotonic clock that measures the time since the host booted, including time spent suspended.
 * It cannot be set, and all processes on a host read the same value.
 */
@FunctionalInterface
public interface BootClock {
  /** Returns the time since boot in milliseconds, rounded down. */
  long millis();

  /**
   * Returns the kernel's boot clock ({@code CLOCK_BOOTTIME}), read from proc(5) with a resolution
   * of 10 ms.
   */
  static BootClock system() {
    Path uptime = Path.of("/proc/uptime");
    return () -> {
      try {
        String text = Files.readString(uptime);
        String seconds = text.substring(0, text.indexOf(' '));
        int point = seconds.indexOf('.');
        long hundredths = Long.parseLong(seconds.substring(point + 1));
        return Long.parseLong(seconds.substring(0, point)) * 1_000 + hundredths * 10;
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read /proc/uptime; is /proc mounted?", e);
      }
    };
  }

  /** Returns the kernel's unique ID for the current boot; see random(4). */
  static String bootId() throws IOException {
    return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
  }
}
