package dev.skep.server.e2e;

import dev.skep.testbed.Repository;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the time of a stack's forced update, alternately without and with the attacks of a
 * {@link HostileDeployer}. The benchmark creates a test bed and therefore requires root.
 */
public final class HostileDeployerBenchmark {
  private static final int ROUNDS = 3;
  private static final int UPDATES_PER_ROUND = 3;

  private HostileDeployerBenchmark() {}

  /** Prints and records the results. */
  public static void main(String[] arguments) throws IOException, GeneralSecurityException {
    List<Double> normal = new ArrayList<>();
    List<Double> attacked = new ArrayList<>();
    Path directory = Files.createTempDirectory("skep");
    try (RealCluster cluster = HostileDeployerFixture.startHosts(directory.resolve("b"))) {
      HostileDeployerFixture fixture = new HostileDeployerFixture(cluster, Repository.PACKAGES);
      for (int round = 0; round < ROUNDS; round++) {
        normal.addAll(measure("normal", fixture::updateOtherStack));
        try (HostileDeployer.Attacks attacks = fixture.deployer().attack()) {
          attacks.awaitLimits();
          fixture.awaitBusyWorker();
          Instant begin = Instant.now();
          attacked.addAll(measure("attacked", fixture::updateOtherStack));
          requireLoad(fixture, begin);
          System.out.println("rounds of each attack: " + attacks);
        }
        fixture.deployer().removeLoad();
        fixture.awaitIdleWorker();
      }
    } finally {
      Files.delete(directory);
    }
    double ratio = median(attacked) / median(normal);
    System.out.printf(
        "forced update: normally %.1f s, beside a hostile deployer %.1f s, ratio %.2f%n",
        median(normal), median(attacked), ratio);
    MeasurementLog.cost("fairness: update beside a hostile deployer / normal update", ratio);
  }

  /** Throws unless the deployer has made the worker replace containers since a time. */
  private static void requireLoad(HostileDeployerFixture fixture, Instant since) {
    long created = fixture.countBusyContainers(since);
    System.out.println("new containers of the deployer: " + created);
    if (created == 0) {
      throw new IllegalStateException(
          "the deployer did not load the worker:\n"
              + fixture.admin("describe service " + HostileDeployer.BUSY_SERVICE).stdout());
    }
  }

  private static List<Double> measure(String condition, Runnable update) {
    List<Double> seconds = new ArrayList<>();
    for (int i = 0; i < UPDATES_PER_ROUND; i++) {
      long begin = System.nanoTime();
      update.run();
      seconds.add((System.nanoTime() - begin) / 1e9);
      System.out.printf("%-8s %5.1f s%n", condition, seconds.getLast());
    }
    return seconds;
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
