package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DataPlane.Drift;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Measures how long a node takes to reconcile its kernel state for a network with 5,000 remote
 * addresses and 500 services of 10 tasks each. Requires root.
 */
final class DataPlaneBenchmark {
  private static final int ENDPOINTS = 5_000;
  private static final int SERVICES = 500;
  private static final int TASKS = ENDPOINTS / SERVICES;
  private static final int ROUNDS = 21;
  private static final int VNI = 4097;

  /** An agent receives diffs, so it keeps the objects of the lines that have not changed. */
  private static final Map<Ipv4, Endpoint> ENDPOINT_LINES = new HashMap<>();

  private static final Map<Ipv4, Backend> TASK_LINES = new HashMap<>();

  private DataPlaneBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory("skep-bench");
    try {
      measureIn(directory);
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static void measureIn(Path directory) throws Exception {
    try (Lan lan = new Lan(directory)) {
      Lan.Host host = lan.host("bench", "172.31.0.1");
      host.createBridge(VNI, Overlays.RANGE.first().plus(1), 1450);
      measure("initial setup", host, round -> List.of(Overlays.networks(), networks(0)));
      measure("no changes", host, round -> List.of(networks(0)));
      measure("one backend replaced", host, round -> List.of(networks(1 + round)));
      measure("100 backends replaced", host, round -> List.of(networks(100 * round)));
    }
  }

  private interface DesiredStates {
    List<NodeNetworks> forRound(int round);
  }

  /**
   * Times each reconciliation that configures a network. Cleanup reconciliations, which only remove
   * networks, are not timed.
   */
  private static void measure(String name, Lan.Host host, DesiredStates desired) throws Exception {
    List<Long> micros = new ArrayList<>();
    Drift drift = new Drift(0, 0, 0);
    for (int round = 0; round < ROUNDS; round++) {
      for (NodeNetworks networks : desired.forRound(round)) {
        long start = System.nanoTime();
        drift = host.dataPlane.reconcile(networks).toCompletableFuture().get(60, TimeUnit.SECONDS);
        long took = (System.nanoTime() - start) / 1000;
        if (!networks.overlays().isEmpty()) {
          micros.add(took);
        }
      }
    }
    micros.sort(null);
    MeasurementLog.recordTime("network: " + name, micros.get(ROUNDS / 2) * 1e3);
    System.out.printf(
        "%-45s %8.1f ms   worst %8.1f ms   %s%n",
        name, micros.get(ROUNDS / 2) / 1e3, micros.getLast() / 1e3, drift);
  }

  /**
   * Returns the network after the given number of task replacements, which are spread round-robin
   * across the services.
   */
  private static NodeNetworks networks(int replaced) {
    List<Endpoint> endpoints = new ArrayList<>();
    List<Service> services = new ArrayList<>();
    for (int service = 0; service < SERVICES; service++) {
      List<Backend> tasks = new ArrayList<>();
      for (int slot = 0; slot < TASKS; slot++) {
        int number = slot * SERVICES + service;
        int generation = (replaced + ENDPOINTS - 1 - number) / ENDPOINTS;
        Ipv4 address = Overlays.RANGE.first().plus(1000 + number + generation * ENDPOINTS);
        String host = "172.31.0." + (2 + number % 50);
        endpoints.add(ENDPOINT_LINES.computeIfAbsent(address, _ -> new Endpoint(address, host)));
        tasks.add(TASK_LINES.computeIfAbsent(address, Overlays::serving));
      }
      services.add(Overlays.service(Overlays.RANGE.first().plus(10 + service), List.of(), tasks));
    }
    return Overlays.networks(
        Overlays.overlay(VNI, Overlays.RANGE.first().plus(5), endpoints, services));
  }
}
