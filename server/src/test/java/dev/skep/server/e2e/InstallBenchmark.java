package dev.skep.server.e2e;

import dev.skep.api.util.AtomicFile;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Measures the time from three hosts without skep to the first response of an application that is
 * built on a laptop. It requires root and the output of {@code make packages}.
 */
public final class InstallBenchmark {
  private InstallBenchmark() {}

  /** Runs the benchmark. The working directory must be that of the server module. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Files.createTempDirectory("skep-install");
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
    } finally {
      AtomicFile.deleteTree(directory);
    }
  }
}
