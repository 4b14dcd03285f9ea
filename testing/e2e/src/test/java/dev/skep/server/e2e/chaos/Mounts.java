package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.write;

import dev.skep.server.e2e.chaos.Event.LeftBehind;
import dev.skep.server.e2e.chaos.Event.MountRead;
import dev.skep.server.e2e.chaos.Event.MountWrite;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** The stack whose services append entries through each kind of {@link Mount}. */
final class Mounts {
  static final String STACK = "mounts";

  /** The files of the project. Each needs more recent features than the one before it. */
  private static final List<String> FILES =
      List.of("mounts.yml", "mounts-replicas.yml", "mounts-project.yml");

  private static final Pattern NAMED_VOLUME = Pattern.compile("in volume (\\S+) on node ([\\w-]+)");
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Path project;
  private final UnaryOperator<String> templates;
  private final SharedLog log;
  private final Set<Mount> expected = EnumSet.noneOf(Mount.class);
  private volatile List<String> resources = List.of();
  private volatile String avoidedNode = "none";
  private volatile Instant version = Instant.now();

  /**
   * Creates an instance whose writers log to a directory that all hosts share.
   *
   * @param templates returns the content of a resource
   */
  Mounts(ChaosCluster cluster, Recorder recorder, Path shared, UnaryOperator<String> templates) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.project = shared.resolveSibling(STACK);
    this.templates = templates;
    this.log = new SharedLog(shared.resolve("mounts.log"));
  }

  /** Deploys the mounts that the previous release supports too, on any host but the given one. */
  void deployFirstPart(Host avoided) {
    avoidedNode = avoided.name();
    expected.addAll(List.of(Mount.IMAGE, Mount.ANONYMOUS, Mount.HOST));
    resources = FILES.subList(0, 1);
    apply().orThrow();
  }

  /**
   * Deploys all mounts. If a release rejects the last files, the run continues without them, and
   * {@link MountCheck} reports their mounts.
   */
  void deploy() {
    write(project.resolve("relative/lines"), "");
    expected.addAll(List.of(Mount.values()));
    resources = FILES;
    while (!apply().succeeded() && resources.size() > 1) {
      resources = resources.subList(0, resources.size() - 1);
    }
  }

  /** Begins to replace every task, and returns whether the change was accepted. */
  boolean update(String... flags) {
    version = Instant.now();
    return apply(flags).succeeded();
  }

  private ExecResult apply(String... flags) {
    List<String> command = new ArrayList<>(List.of("apply"));
    for (String resource : resources) {
      String content =
          templates
              .apply(resource)
              .replace("@VERSION@", version.toString())
              .replace("@AVOIDED_NODE@", avoidedNode);
      command.addAll(List.of("-f", write(project.resolve(resource), content).toString()));
    }
    command.addAll(List.of(flags));
    return cluster.operate(command.toArray(String[]::new));
  }

  /** Returns a host on which a mount's service runs, or the first host if there is none. */
  Host hostOf(Mount mount) {
    return cluster.hosts().stream()
        .filter(host -> !containers(host, mount).isEmpty())
        .findFirst()
        .orElse(cluster.bed().host(1));
  }

  private static List<String> containers(Host host, Mount mount) {
    String filter = "--filter=label=com.docker.swarm.service.name=" + mount.service;
    return docker(host, "ps", "--quiet", filter).stdout().lines().toList();
  }

  /** Returns the volumes that the warnings of the API's status name as left behind. */
  static Stream<LeftBehind> leftBehind(Instant time, JsonNode status) {
    return status
        .path("warnings")
        .valueStream()
        .filter(warning -> warning.path("reason").asString().equals("VolumeLeftBehind"))
        .map(warning -> NAMED_VOLUME.matcher(warning.path("message").asString()))
        .filter(Matcher::find)
        .map(match -> new LeftBehind(time, match.group(1), match.group(2)));
  }

  /**
   * Records the acknowledged entries, and those that each container has. It then deletes the
   * volumes that were left behind, because the status names only ten. No fault may be active.
   */
  void read() {
    log.collect((time, fields) ->
        recorder.add(
            new MountWrite(
                time,
                Mount.ofDirectory(fields.get(0)),
                fields.get(1),
                fields.get(2),
                fields.get(3))));
    for (Mount mount : expected) {
      List<MountRead> reads = new ArrayList<>();
      if (!Wait.until(READ_TIMEOUT, () -> reads.addAll(read(mount)) || retryLater())) {
        reads.add(new MountRead(Instant.now(), mount, "", Optional.empty()));
      }
      reads.forEach(recorder::add);
    }
    for (LeftBehind it :
        cluster.getFromAny("/status").stream()
            .flatMap(status -> leftBehind(Instant.now(), status))
            .toList()) {
      recorder.add(it);
      cluster.operate("volume", "rm", "--force", "--node", it.node(), it.volume());
    }
  }

  private List<MountRead> read(Mount mount) {
    List<MountRead> reads = new ArrayList<>();
    for (Host host : cluster.hosts()) {
      for (String container : containers(host, mount)) {
        Instant start = Instant.now();
        ExecResult file = docker(host, "exec", container, "cat", mount.file());
        if (file.succeeded()) {
          Set<String> entries = Set.copyOf(Journal.parse(file.stdout()));
          reads.add(new MountRead(start, mount, host.name(), Optional.of(entries)));
          recorder.note("%s has %d entries on %s".formatted(mount.label, entries.size(), host));
        }
      }
    }
    return reads;
  }
}
