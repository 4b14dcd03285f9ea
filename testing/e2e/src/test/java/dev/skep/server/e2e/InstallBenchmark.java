package dev.skep.server.e2e;

import dev.skep.api.util.AtomicFile;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Measures the time from three hosts without skep to the first response of an application that is
 * built on a laptop, and the memory of installed daemons. It requires root and the output of {@code
 * make packages}.
 */
public final class InstallBenchmark {
  /** Time for the daemons to return unused heap to the kernel. */
  private static final Duration IDLE_TIME = Duration.ofSeconds(60);

  private InstallBenchmark() {}

  /** Runs the benchmark. The working directory must be that of the server module. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skep-install");
    try {
      measureTime(directory.resolve("time"));
      measureMemory(directory.resolve("memory"));
    } finally {
      AtomicFile.deleteTree(directory);
    }
  }

  private static void measureTime(Path directory) {
    try (SshTestBed hosts = new SshTestBed(directory, 3)) {
      long start = System.nanoTime();
      hosts.ann(SshTestBed.CREATE).orThrow();
      long created = System.nanoTime();
      hosts.deployApplication();
      long end = System.nanoTime();
      System.out.printf(
          "cluster create: %.0f s; apply --build and first response: %.0f s; total: %.0f s (target: 120 s)%n",
          (created - start) / 1e9, (end - created) / 1e9, (end - start) / 1e9);
      MeasurementLog.recordTime(
          "install: three hosts to the first response", (double) (end - start));
    }
  }

  /**
   * Measures three managers and a worker that run one published service and no optional feature.
   */
  private static void measureMemory(Path directory) throws InterruptedException {
    try (SshTestBed hosts = new SshTestBed(directory, 4)) {
      hosts
          .ann(
              SshTestBed.CREATE
                  + " ann@node-4; skep service create --name web --mode global -p 8080:80 busybox:1.37-musl")
          .orThrow();
      Thread.sleep(IDLE_TIME);
      for (int host = 1; host <= 4; host++) {
        String name = host < 4 ? "manager " + host : "worker";
        double mebibytes = memory(hosts, host, "VmRSS");
        System.out.printf(
            "%s: %.0f MiB resident, of which %.0f MiB are anonymous (target: %d MiB)%n",
            name, mebibytes, memory(hosts, host, "RssAnon"), host < 4 ? 200 : 150);
        MeasurementLog.cost("install: memory of " + name + ", MiB", mebibytes);
      }
    }
  }

  /** Returns a field of the daemon's status file in MiB. See proc_pid_status(5). */
  private static double memory(SshTestBed hosts, int host, String field) {
    String line =
        hosts.root(
            host, "grep " + field + " /proc/$(systemctl show --value -p MainPID skepd)/status");
    return Long.parseLong(line.replaceAll("\\D", "")) / 1024.0;
  }
}
