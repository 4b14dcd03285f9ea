package dev.skep.server.e2e;

import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The part of systemd from which skepd learns that its host is shutting down. */
public final class SimulatedSystemd {
  /** The file in a host's /run directory that the substitute for systemctl prints. */
  private static final String JOBS = "systemd-jobs";

  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(4);

  private SimulatedSystemd() {}

  /** Writes a substitute for systemctl, and returns the variables that make skepd use it. */
  public static Map<String, String> install(TestBed bed) {
    Path tools = bed.directory().resolve("tools");
    Command.of(
            "sh",
            "-ec",
            "mkdir -p \"$0\"; cd \"$0\"; cat >systemctl; chmod +x systemctl",
            tools.toString())
        .withInput("#!/bin/sh\ncat /run/%s 2>/dev/null || true\n".formatted(JOBS))
        .run()
        .orThrow();
    String path =
        Stream.concat(Stream.of(tools), Command.searchPath().stream())
            .map(Path::toString)
            .collect(Collectors.joining(":"));
    return Map.of("NOTIFY_SOCKET", "/run/systemd-notify", "PATH", path);
  }

  /** Stops skepd as {@code systemctl stop} does. */
  static void stopDaemon(Host host) {
    stopDaemon(host, "stop");
  }

  /** Stops skepd for a job of systemd, which is {@code stop} or {@code restart}. */
  public static void stopDaemon(Host host, String job) {
    host.exec("sh", "-c", "echo 1 skepd.service %s running >/run/%s".formatted(job, JOBS))
        .orThrow();
    HostProcess daemon = host.process("skepd").orElseThrow();
    daemon.terminate();
    daemon.waitFor(STOP_TIMEOUT);
    host.exec("rm", "/run/" + JOBS).orThrow();
  }

  /**
   * Stops a host in systemd's order: skepd, the engine with its containers, and then the rest.
   *
   * @param announced whether skepd finds the shutdown in systemd's job queue
   */
  public static void shutDown(Host host, boolean announced) {
    if (announced) {
      try {
        Files.writeString(host.runDirectory().resolve(JOBS), "1 shutdown.target start waiting\n");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    HostProcess daemon = host.process("skepd").orElseThrow();
    daemon.terminate();
    daemon.waitFor(STOP_TIMEOUT);
    host.stopEngine();
    host.killHard();
  }
}
