package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.write;

import dev.skep.server.e2e.chaos.Event.ImageRun;
import dev.skep.server.e2e.chaos.Event.RepeatedPush;
import dev.skep.testbed.Host;
import dev.skep.testbed.Images;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** Pushes new images during a round, and tests them after the cluster has recovered. */
final class Pushes {
  /** The number of new layers in each image. */
  static final int LAYERS = 3;

  private static final int LAYER_BYTES = 10_000_000;

  private static final String STACK =
      """
      name: %s
      services:
        app:
          image: "%s"
          network_mode: none
          deploy:
            placement: {constraints: ["node.hostname == %s"]}
      """;

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Path files;
  private final AtomicInteger count = new AtomicInteger();
  private final List<Attempt> untested = new CopyOnWriteArrayList<>();

  /** Creates an instance that writes its stack files to the given directory. */
  Pushes(ChaosCluster cluster, Recorder recorder, Path files) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.files = files;
  }

  /** The push of an image whose layers no other image has. */
  final class Attempt {
    private final String name = "pushed-" + count.incrementAndGet() + "-image";
    private final Images layers;

    /** The image's name in the cluster, or empty until a push is confirmed. */
    private volatile String reference = "";

    private Attempt() {
      Images images = cluster.bed().images();
      for (int i = 0; i < LAYERS; i++) {
        images = images.with(Layer.random(LAYER_BYTES));
      }
      layers = images;
    }

    /**
     * Loads the image into a manager's engine, pushes it, and removes it from that engine.
     *
     * @param meanwhile receives the process of the CLI
     * @return the error, or an empty string
     */
    String run(Host manager, Consumer<Process> meanwhile) {
      String tag = layers.reference(name + ":1");
      try {
        layers.load(List.of(manager), List.of(Image.of(name + ":1", "skep-pause")));
      } catch (TestBedException e) {
        return "cannot load the image: " + e.getMessage();
      }
      ExecResult push = cluster.operate(manager, List.of("image", "push", tag), meanwhile);
      docker(manager, "rmi", tag);
      if (!push.succeeded()) {
        return push.stderr().strip();
      }
      reference = push.text();
      return "";
    }

    /** Returns the nodes that store the image, or none if that is unknown. */
    List<Host> holders() {
      return cluster.getFromAny("/images").stream()
          .flatMap(JsonNode::valueStream)
          .filter(image -> image.path("name").asString().equals(reference))
          .flatMap(image -> image.path("nodes").valueStream())
          .map(node -> cluster.bed().host(node.asString()))
          .toList();
    }

    /**
     * Writes a stack file that runs the image on a host. {@link #testNewImages} removes the stack.
     */
    Path writeStack(Host host) {
      return write(files.resolve(name + ".yml"), STACK.formatted(name, reference, host.name()));
    }

    private boolean isConfirmed() {
      return !reference.isEmpty();
    }
  }

  /** Creates an image that {@link #testNewImages} will test. */
  Attempt newImage() {
    Attempt attempt = new Attempt();
    untested.add(attempt);
    return attempt;
  }

  /** Pushes a new image, and removes it again. */
  void pushAndRemove() {
    Attempt push = new Attempt();
    // The layers of an unfinished push are kept for an hour, which would look like a leak.
    await(
        "the push", () -> push.run(cluster.availableManager(), _ -> {}).isEmpty() || retryLater());
    await("the removal of " + push.reference, () -> remove(push) || retryLater());
  }

  /**
   * Repeats each push that was not confirmed, once. Then runs all new images after a prune on every
   * node and the loss of a node that stores one of them. No other fault may be in progress.
   */
  void testNewImages() {
    for (Attempt push : untested) {
      if (!push.isConfirmed()) {
        Instant start = Instant.now();
        String error = push.run(cluster.availableManager(), _ -> {});
        recorder.add(new RepeatedPush(start, push.name, push.isConfirmed(), error));
      }
    }
    List<Attempt> confirmed = untested.stream().filter(Attempt::isConfirmed).toList();
    untested.clear();
    if (!confirmed.isEmpty()) {
      Host lost = chooseHolder(confirmed.getFirst());
      recorder.disturb(
          "a prune on every node and the loss of " + lost, () -> runWithout(lost, confirmed));
    }
  }

  /** Returns a node that stores an image. Successive rounds choose different ones. */
  private Host chooseHolder(Attempt push) {
    List<Host> holders = push.holders();
    return holders.isEmpty() ? cluster.bed().host(1) : holders.get(count.get() % holders.size());
  }

  private void runWithout(Host lost, List<Attempt> pushes) {
    cluster.hosts().forEach(host -> host.docker("system", "prune", "--all", "--force"));
    lost.killHard();
    Host host = cluster.otherThan(lost).getLast();
    for (Attempt push : pushes) {
      Path file = push.writeStack(host);
      Instant start = Instant.now();
      boolean ran =
          Wait.until(
                  ChaosCluster.TIMEOUT,
                  () -> cluster.operate("apply", "-f", file.toString()).succeeded() || retryLater())
              && Wait.until(ChaosCluster.TIMEOUT, () -> isRunning(host, push) || retryLater());
      String detail = ran ? "" : cluster.skep("stack", "ps", "--no-trunc", push.name).stdout();
      recorder.add(new ImageRun(start, push.reference, lost.name(), ran, detail));
      cluster.removeStack(push.name);
    }
    cluster.boot(lost);
    // The disks are small.
    for (Attempt push : pushes) {
      await("the removal of " + push.reference, () -> remove(push) || retryLater());
    }
  }

  /**
   * Tries to remove an image, follows the advice of a rejection, and returns whether it is gone.
   */
  private boolean remove(Attempt push) {
    ExecResult removal = cluster.operate("image", "rm", push.reference);
    if (removal.stderr().contains("'skep stack rm --purge " + push.name + "'")) {
      cluster.operate("stack", "rm", "--purge", push.name);
    }
    // An attempt that failed for an unreachable node may have removed all copies.
    return removal.succeeded() || removal.stderr().contains("no reachable node has image");
  }

  private static boolean isRunning(Host host, Attempt push) {
    return !docker(host, "ps", "--quiet", "--filter=name=" + push.name).stdout().isBlank();
  }
}
