package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.value.Architectures;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, stores and copies pushed images. Use an instance for one operation on one thread, because
 * it does not query a node again that was unreachable. All methods block, and report failures as
 * {@link ImageTransferException}.
 */
public final class ClusterImages {
  /** Number of nodes that keep each image even if they do not run it, so that one can fail. */
  private static final int COPIES = 2;

  /** Maximum number of nodes that are tried for those copies. */
  private static final int MAX_TARGETS = COPIES + 2;

  private static final Logger LOG = LoggerFactory.getLogger(ClusterImages.class);

  private final ClusterState state;
  private final Connector connector;
  private final Set<Id> unreachable = new HashSet<>();

  /** Gives a manager access to the images of the cluster's nodes. */
  @FunctionalInterface
  public interface Connector {
    /**
     * Returns the images of a node. May block.
     *
     * @throws UnreachableException if the node is unknown, is down, or has no engine
     */
    ImageArchiveStore connect(Id node);
  }

  /**
   * The properties of an upload.
   *
   * @param bytes the size that the client expects, or 0 if unknown; it only selects the node
   * @param administrator whether the image may use as much space as one that a task waits for
   */
  public record Upload(long bytes, boolean administrator) {}

  private enum Presence {
    PRESENT,
    ABSENT,
    UNKNOWN
  }

  /** Creates an instance that uses the nodes in the given state. */
  public ClusterImages(ClusterState state, Connector connector) {
    this.state = state;
    this.connector = connector;
  }

  /**
   * Returns the name of the node that would receive an upload, if it already has the image. Fails
   * if no node can receive it.
   */
  public Optional<String> find(PushedImage image, Upload upload) {
    Node node = uploadTarget(image, upload);
    return check(node, image) == Presence.PRESENT
        ? Optional.of(node.meta().name())
        : Optional.empty();
  }

  /** Returns whether no reachable node has the image. Returns false if no node is reachable. */
  public boolean isLost(PushedImage image) {
    List<Node> nodes = candidates(image);
    return nodes.stream().noneMatch(node -> check(node, image) == Presence.PRESENT)
        && nodes.stream().anyMatch(node -> !unreachable.contains(node.id()));
  }

  /**
   * Returns the name of the only reachable node that has the image, if another reachable node could
   * keep a spare copy. Otherwise, returns empty.
   */
  public Optional<String> findOnlyHolder(PushedImage image) {
    List<Node> nodes = candidates(image);
    List<Node> holders =
        nodes.stream()
            .filter(node -> check(node, image) == Presence.PRESENT)
            .limit(COPIES)
            .toList();
    return holders.size() == 1
            && nodes.stream().filter(node -> !unreachable.contains(node.id())).count() > 1
        ? Optional.of(holders.getFirst().meta().name())
        : Optional.empty();
  }

  /** Returns the instructions for restoring a lost image. The local name must match its path. */
  public static String restoreHint(PushedImage image) {
    return "deploy a new build, or tag the same build as %1$s and run 'skep image push %1$s'"
        .formatted(image.path());
  }

  /** Verifies an untrusted archive and loads it on one node. Returns the node's name. */
  public String store(PushedImage image, Upload upload, InputStream archive)
      throws InterruptedException {
    Node node = uploadTarget(image, upload);
    try {
      load(image, archive, node, isNeeded(image, upload));
      return node.meta().name();
    } catch (IOException e) {
      throw new ImageTransferException(
          "cannot push image " + image.displayName() + ": " + e.getMessage());
    }
  }

  /**
   * Creates the missing spare copies, and returns the names of their nodes. Failures are logged.
   */
  public List<String> replicate(PushedImage image) throws InterruptedException {
    List<String> holders = new ArrayList<>();
    List<Node> nodes = candidates(image);
    Optional<Node> source =
        nodes.stream().filter(node -> check(node, image) == Presence.PRESENT).findFirst();
    if (source.isEmpty()) {
      // The tasks that need the image report that it is lost.
      return holders;
    }
    int attempts = 0;
    for (Node node : targets(image)) {
      if (holders.size() == COPIES || attempts == MAX_TARGETS) {
        break;
      }
      Presence presence = check(node, image);
      if (presence == Presence.ABSENT && room(node, false) / 2 < size(source.get(), image)) {
        LOG.info("node {} has no space for a spare copy of image {}", node.meta().name(), image);
        continue;
      }
      attempts++;
      try {
        if (presence != Presence.PRESENT) {
          copy(node, image, false);
        }
        holders.add(node.meta().name());
      } catch (ImageTransferException e) {
        LOG.warn("cannot create a spare copy of image {}: {}", image, e.getMessage());
      }
    }
    return holders;
  }

  /** Copies an image from the first node with an intact copy, unless the target already has it. */
  void copyTo(Node target, PushedImage image) throws InterruptedException {
    copy(target, image, true);
  }

  private void copy(Node target, PushedImage image, boolean needed) throws InterruptedException {
    switch (check(target, image)) {
      case PRESENT -> {
        return;
      }
      case UNKNOWN ->
          throw new ImageTransferException(
              "the Docker Engine of node " + target.meta().name() + " is unreachable");
      case ABSENT -> {}
    }
    String problem = "no reachable node has the image";
    for (Node source : sources(image)) {
      if (check(source, image) != Presence.PRESENT) {
        continue;
      }
      try (ImageArchiveStore store = connector.connect(source.id());
          InputStream archive = store.save(image)) {
        load(image, archive, target, needed);
        LOG.info(
            "copied image {} from {} to {}", image, source.meta().name(), target.meta().name());
        return;
      } catch (IOException | RuntimeFailure | UnreachableException e) {
        problem =
            "cannot copy the image from node %s: %s"
                .formatted(
                    source.meta().name(), Task.Status.sanitize(String.valueOf(e.getMessage())));
        LOG.warn("image {}: {}", image, problem);
      }
    }
    throw new ImageTransferException(problem + "; " + restoreHint(image));
  }

  /** The classic image store exports through its disk, so nodes under pressure come last. */
  private List<Node> sources(PushedImage image) {
    return candidates(image).stream().sorted(Comparator.comparing(Node::hasDiskPressure)).toList();
  }

  private void load(PushedImage image, InputStream archive, Node target, boolean needed)
      throws IOException, InterruptedException {
    try (ImageArchiveStore store = connector.connect(target.id());
        LoadBudget budget = new LoadBudget(target.id(), room(store, needed))) {
      ImageLoad.run(image, archive, store, budget);
    } catch (LoadBudget.NoSpaceException e) {
      throw doesNotFit(target, e, needed);
    } catch (RuntimeFailure | UnreachableException e) {
      throw new ImageTransferException(
          "node %s cannot load the image: %s; check that it is reachable and has enough free disk space"
              .formatted(
                  target.meta().name(), Task.Status.sanitize(String.valueOf(e.getMessage()))));
    }
  }

  private static ImageTransferException doesNotFit(
      Node node, LoadBudget.NoSpaceException cause, boolean needed) {
    return new ImageTransferException(
        "node %1$s cannot load the image: %2$s; run 'skep describe node %1$s' to see what uses the disk%3$s"
            .formatted(
                node.meta().name(),
                cause.getMessage(),
                needed ? "" : ", or wait up to an hour for unused pushed images to expire"));
  }

  /** Returns the first node with room for twice the size, or else the one with the most room. */
  private Node uploadTarget(PushedImage image, Upload upload) {
    boolean needed = isNeeded(image, upload);
    @Nullable Node best = null;
    long bestRoom = -1;
    for (Node node : targets(image)) {
      Presence presence = check(node, image);
      if (presence == Presence.PRESENT) {
        return node;
      } else if (presence == Presence.ABSENT) {
        long room = room(node, needed);
        if (room / 2 > upload.bytes()) {
          return node;
        } else if (room > bestRoom) {
          best = node;
          bestRoom = room;
        }
      }
    }
    if (best == null) {
      throw new ImageTransferException(
          "the image is for linux/%s, but no reachable node has a Docker Engine for that platform; check 'skep node ls', or rebuild the image with --platform"
              .formatted(image.architecture()));
    }
    // The size from a containerd store may already include both the archive and the layers.
    if (bestRoom < upload.bytes()) {
      throw doesNotFit(best, new LoadBudget.NoSpaceException(upload.bytes(), bestRoom), needed);
    }
    return best;
  }

  private boolean isNeeded(PushedImage image, Upload upload) {
    return upload.administrator() || RetainedImages.of(state).anyMatch(image.toString()::equals);
  }

  /** Returns how many bytes an image may use on a node, which is 0 if it is unreachable. */
  private long room(Node node, boolean needed) {
    try (ImageArchiveStore store = connector.connect(node.id())) {
      return room(store, needed).getAsLong();
    } catch (RuntimeFailure | UnreachableException e) {
      LOG.debug("cannot list the images of node {}: {}", node.meta().name(), e.getMessage());
      return 0;
    }
  }

  private LongSupplier room(ImageArchiveStore store, boolean needed) throws RuntimeFailure {
    if (needed) {
      return () -> store.space().map(ImageSpaceView::maxBytes).orElse(Long.MAX_VALUE);
    }
    Set<String> retained = RetainedImages.of(state).collect(Collectors.toSet());
    long unused =
        store.sizes().entrySet().stream()
            .filter(stored -> !retained.contains(stored.getKey().toString()))
            .mapToLong(Map.Entry::getValue)
            .sum();
    return () ->
        store.space().map(space -> LoadBudget.optionalRoom(space, unused)).orElse(Long.MAX_VALUE);
  }

  /** Returns the size in bytes of an image on a node, or 0 if it is unknown. */
  private long size(Node node, PushedImage image) {
    try (ImageArchiveStore store = connector.connect(node.id())) {
      return store.sizes().getOrDefault(image, 0L);
    } catch (RuntimeFailure | UnreachableException e) {
      LOG.debug("cannot list the images of node {}: {}", node.meta().name(), e.getMessage());
      return 0;
    }
  }

  /** Returns the candidates, with those last that would need more space on a nearly full disk. */
  private List<Node> targets(PushedImage image) {
    List<Node> preferred = new ArrayList<>();
    List<Node> full = new ArrayList<>();
    for (Node node : candidates(image)) {
      boolean avoided = node.hasDiskPressure() && check(node, image) != Presence.PRESENT;
      (avoided ? full : preferred).add(node);
    }
    preferred.addAll(full);
    return preferred;
  }

  /** Returns the nodes that can store an image, in a stable order that starts with the managers. */
  private List<Node> candidates(PushedImage image) {
    return state.nodesById().stream()
        .filter(node -> !node.isDown())
        .filter(node ->
            Architectures.normalize(node.description().architecture()).equals(image.architecture()))
        .sorted(Comparator.comparing(node -> node.manager() == null))
        .toList();
  }

  private Presence check(Node node, PushedImage image) {
    if (unreachable.contains(node.id())) {
      return Presence.UNKNOWN;
    }
    try (ImageArchiveStore store = connector.connect(node.id())) {
      return store.contains(image) ? Presence.PRESENT : Presence.ABSENT;
    } catch (RuntimeFailure | UnreachableException e) {
      LOG.debug("cannot inspect the images of node {}: {}", node.meta().name(), e.getMessage());
      unreachable.add(node.id());
      return Presence.UNKNOWN;
    }
  }
}
