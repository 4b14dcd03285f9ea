package dev.skep.server.leader.image;

import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.value.Architectures;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.ImageCheckRequest;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.server.leader.image.LayerStore.Client;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores, finds and removes pushed images in the nodes' layer stores. Use an instance for one
 * operation, because it does not query a node again that was unreachable. All methods block, and
 * report failures as {@link ImageTransferException}.
 */
public final class ClusterImages implements AutoCloseable {
  /** With less room than this, all nodes are considered even for a small upload. */
  private static final long SCARCE_BYTES = 1L << 30;

  /** With this much room, the manager that receives an upload stores it itself. */
  private static final long AMPLE_BYTES = 8L << 30;

  /** An engine can report a size that is this many times that of the compressed layers. */
  private static final int SIZE_UNCERTAINTY = 4;

  private static final String SPACE_HINT =
      "; free disk space, or remove images that you find with 'skep image ls'";

  private final ClusterState state;
  private final LayerStores stores;
  private final ImageReplicator replicator;

  /** Creates an instance that uses the nodes in the given state. */
  public ClusterImages(ClusterState state, ImageConnector connector) {
    this.state = state;
    this.stores = new LayerStores(state, connector);
    this.replicator = new ImageReplicator(stores);
  }

  /** Returns the instructions for restoring a lost image. The local name must match its path. */
  public static String restoreHint(PushedImage image) {
    return "deploy a new build, or tag the same build as %1$s and run 'skep image push %1$s'"
        .formatted(image.path());
  }

  /** Returns whether no reachable node has the image. Returns false if no node is reachable. */
  public boolean isLost(PushedImage image) {
    LayerSurvey survey = find(image, found -> found.isAvailable(image));
    return !survey.replies().isEmpty() && !survey.isAvailable(image);
  }

  /**
   * Returns the name of the only reachable node that has the image, if another reachable node could
   * keep a second copy. Otherwise, returns empty.
   */
  public Optional<String> findOnlyHolder(PushedImage image) {
    String name = image.toString();
    LayerSurvey survey = find(image, found -> found.holders(name).size() >= LayerStores.COPIES);
    return survey.holders(name).size() == 1 && survey.replies().size() > 1
        ? Optional.of(survey.holders(name).getFirst().name())
        : Optional.empty();
  }

  /**
   * Returns the retained images that the cluster would lose with a node. If that node does not
   * respond, it is assumed to have every image that the others lack. Nodes that may be leaving too
   * do not count.
   */
  public List<PushedImage> findLostWithout(Id node) throws InterruptedException {
    List<PushedImage> retained =
        RetainedImages.of(state).flatMap(it -> PushedImage.parse(it).stream()).toList();
    Function<LayerSurvey, List<PushedImage>> notElsewhere =
        found -> {
          LayerSurvey others =
              found.filter(reply -> !reply.node().id().equals(node) && !reply.mayLeave());
          return retained.stream().filter(image -> !others.isAvailable(image)).toList();
        };
    if (retained.isEmpty() || state.node(node).filter(it -> !it.isDown()).isEmpty()) {
      return List.of();
    }
    LayerSurvey survey =
        stores.survey(LayerQuery.ALL, found -> notElsewhere.apply(found).isEmpty(), _ -> false);
    boolean silent = survey.unreachable().stream().anyMatch(it -> it.id().equals(node));
    return notElsewhere.apply(survey).stream()
        .filter(image -> silent || survey.isAvailable(image))
        .toList();
  }

  private LayerSurvey find(PushedImage image, Predicate<LayerSurvey> complete) {
    try {
      return stores.survey(LayerQuery.of(List.of(image.configDigest())), complete, complete);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ImageTransferException(
          "the search for image " + image.displayName() + " was interrupted");
    }
  }

  /**
   * Returns the layers that must be uploaded, and keeps the others for the client's push. Fails if
   * too few nodes have room for them.
   */
  public List<String> check(ImageCheckRequest request, Client client) throws InterruptedException {
    requirePlatform(request.architecture());
    List<String> layers = request.layers();
    Predicate<Reply> usable =
        reply -> reply.hasAll(layers) || reply.view().roomBytes() > minBytes(request, reply);
    int required = stores.requiredCopies();
    LayerSurvey survey =
        stores.survey(
            client.keep(layers),
            found -> found.count(reply -> reply.hasAll(layers)) >= required,
            found -> found.count(usable) >= required);
    if (survey.count(usable) < required) {
      throw tooFewCopies(
          "the image",
          survey,
          survey.replies().stream()
              .filter(usable.negate())
              .map(reply -> ImageReplicator.noSpace(reply, minBytes(request, reply) + 1))
              .toList());
    }
    // A worker's false claim would fail the push, so it counts only if no manager has room.
    LayerSurvey managers = survey.filter(Reply::isManager);
    long ample = Math.max(SCARCE_BYTES, request.bytes());
    return (managers.count(reply -> reply.comfortableRoom() >= ample) > 0 ? managers : survey)
        .missing(layers);
  }

  /** Returns a lower bound of the space that an image needs, whose layers' sizes are unknown. */
  private static long minBytes(ImageCheckRequest request, Reply reply) {
    return reply.blobs().isEmpty() ? Math.max(0, request.bytes()) / SIZE_UNCERTAINTY : 0;
  }

  private void requirePlatform(String architecture) {
    if (state.nodesById().stream()
        .noneMatch(node ->
            Architectures.normalize(node.description().architecture()).equals(architecture))) {
      throw new ImageTransferException(
          "the image is for linux/%s, but no node has a Docker Engine for that platform; check 'skep node ls', or rebuild the image with --platform"
              .formatted(architecture));
    }
  }

  /**
   * Verifies an untrusted layer, and stores it on one node. A second node receives a large layer at
   * the same time, if possible. {@link #push} creates the missing copies.
   *
   * @param bytes the client's upper estimate of the content's size, or 0; it only selects the nodes
   */
  public Blob upload(String digest, long bytes, Client client, InputStream content)
      throws InterruptedException {
    long needed = Math.max(SCARCE_BYTES, bytes);
    long ample = Math.max(AMPLE_BYTES, bytes);
    LayerSurvey survey =
        stores.survey(
            client.keep(List.of()),
            found ->
                found.count(reply -> stores.isSelf(reply) && reply.comfortableRoom() >= ample) > 0,
            found -> found.count(reply -> reply.comfortableRoom() >= needed) > 0);
    String subject = "layer " + FileLayerStore.abbreviate(digest);
    Reply target =
        survey.replies().stream()
            .min(
                Comparator.comparingLong(
                        (Reply reply) -> -Math.min(reply.view().roomBytes(), bytes))
                    .thenComparingLong(reply -> -Math.min(reply.comfortableRoom(), needed))
                    .thenComparing(reply -> !reply.isManager())
                    .thenComparing(reply -> bytes == 0 || !stores.isSelf(reply))
                    .thenComparingLong(reply -> -Math.min(reply.view().roomBytes(), AMPLE_BYTES)))
            .orElseThrow(() -> tooFewCopies(subject, survey, List.of()));
    StallDetector.Transfer<Blob> write =
        watched -> stores.of(target.node()).write(digest, client, watched);
    Optional<Reply> second =
        stores.isSelf(target) && stores.usesDataConnection(bytes)
            ? findSecondHolder(target.node(), bytes, client)
            : Optional.empty();
    try {
      if (second.isEmpty()) {
        return StallDetector.run(content, write);
      }
      try (UploadMirror mirror =
          stores.mirror(content, target.node(), second.get().node(), client)) {
        Blob blob = StallDetector.run(mirror, write);
        mirror.commit(blob);
        return blob;
      }
    } catch (IOException e) {
      throw new ImageTransferException(
          "cannot store %s on node %s: %s%s"
              .formatted(subject, target.name(), e.getMessage(), hint(e.getMessage())),
          ImageReplicator.isConnectionFailure(e));
    }
  }

  /**
   * Returns the node that a push prefers for its second copy, if it has room. All layers of an
   * image must go to the same node, so the choice does not depend on which node responds first.
   */
  private Optional<Reply> findSecondHolder(Node first, long bytes, Client client)
      throws InterruptedException {
    List<Node> candidates =
        stores.nodes().stream()
            .filter(
                node -> !node.equals(first) && !node.hasDiskPressure() && !node.isDrainedWorker())
            .limit(ImageReplicator.MAX_TARGETS)
            .toList();
    for (Node candidate : candidates) {
      Optional<Reply> reply = stores.queryBriefly(candidate, client.keep(List.of()));
      // A manager that is merely slow must not be replaced by a worker.
      if (reply.isEmpty() || (!reply.get().mayLeave() && reply.get().comfortableRoom() >= bytes)) {
        return reply;
      }
    }
    return Optional.empty();
  }

  /**
   * Records an image whose layers were uploaded, and returns when the required copies are on disk.
   * The result has no nodes if the configuration or a layer is missing.
   *
   * @param configBytes the untrusted configuration, or an empty array to use a stored one
   */
  public PushedImageView push(PushedImage image, byte[] configBytes, Client client, Instant now)
      throws InterruptedException {
    requirePlatform(image.architecture());
    String name = image.toString();
    Optional<ImageConfig> found;
    try {
      found =
          configBytes.length > 0
              ? Optional.of(new ImageConfig(image, configBytes))
              : storedConfig(image);
    } catch (IOException e) {
      throw new ImageTransferException(
          "cannot push image " + image.displayName() + ": " + e.getMessage());
    }
    if (found.isEmpty()) {
      return new PushedImageView(name, List.of(), List.of(), List.of());
    }
    ImageConfig config = found.get();
    LayerSurvey survey = replicator.surveyTargets(config, client);
    if (!survey.missing(config.layers()).isEmpty()) {
      return new PushedImageView(name, List.of(), survey.missing(config.layers()), List.of());
    }
    List<String> clients =
        Stream.concat(
                survey.records(name).stream()
                    .limit(1)
                    .flatMap(record -> record.pushedBy().stream()),
                Stream.of(client.name()))
            .toList();
    ImageReplicator.Copies copies =
        replicator.replicate(
            config, new Image(name, config.layers(), now, clients), client, survey);
    if (copies.holders().size() < stores.requiredCopies()) {
      // A copy may have revealed that the only file of a layer is corrupt.
      List<String> missing = replicator.surveyTargets(config, client).missing(config.layers());
      if (!missing.isEmpty()) {
        return new PushedImageView(name, List.of(), missing, List.of());
      }
      throw tooFewCopies("image " + image.displayName(), survey, copies.problems());
    }
    replicator.release(config, client, survey, copies);
    List<String> nodes = copies.holders().stream().map(Reply::name).sorted().toList();
    return new PushedImageView(name, nodes, List.of(), warnings(nodes));
  }

  private List<String> warnings(List<String> holders) {
    return holders.size() < LayerStores.COPIES && state.nodesById().size() > 1
        ? List.of(
            "only node %s stores the image, because all other nodes are down; skep creates a second copy when a node returns, if a service uses the image"
                .formatted(holders.getFirst()))
        : List.of();
  }

  private Optional<ImageConfig> storedConfig(PushedImage image)
      throws IOException, InterruptedException {
    LayerSurvey survey =
        stores.survey(
            LayerQuery.of(List.of(image.configDigest())),
            found -> found.blob(image.configDigest()).isPresent(),
            found -> found.replies().size() >= stores.requiredCopies());
    return stores.config(survey, image);
  }

  private ImageTransferException tooFewCopies(
      String subject, LayerSurvey survey, List<String> problems) {
    String reasons =
        Stream.concat(
                problems.stream(),
                survey.unreachable().stream()
                    .map(node -> "node " + node.meta().name() + " is unreachable"))
            .limit(ImageReplicator.MAX_TARGETS)
            .collect(Collectors.joining("; "));
    return new ImageTransferException(
        "cannot store %s on %s: %s%s"
            .formatted(
                subject,
                Strings.pluralize(stores.requiredCopies(), "node"),
                reasons.isEmpty() ? "all nodes are down" : reasons,
                hint(reasons)),
        replicator.hasLostConnection() || !survey.unreachable().isEmpty());
  }

  private static String hint(@Nullable String problem) {
    return ConfigErrorClassifier.isOutOfSpace(String.valueOf(problem))
        ? SPACE_HINT
        : "; the uploaded layers are kept for an hour, so you can push again";
  }

  /** Returns the images that reachable nodes store, most recently pushed first. */
  public List<StoredImageView> list() throws InterruptedException {
    return views(stores.survey(LayerQuery.ALL));
  }

  private List<StoredImageView> views(LayerSurvey survey) {
    Map<String, Image> images = new HashMap<>();
    survey
        .replies()
        .forEach(reply ->
            reply.view().images().forEach(image -> images.putIfAbsent(image.name(), image)));
    Map<String, Long> users =
        images.values().stream()
            .flatMap(image -> image.digests().stream())
            .collect(Collectors.groupingBy(digest -> digest, Collectors.counting()));
    Map<String, List<String>> services = RetainedImages.servicesByImage(state);
    ToLongFunction<String> size = digest -> survey.blob(digest).map(Blob::bytes).orElse(0L);
    return images.values().stream()
        .sorted(Comparator.comparing(Image::pushedAt).reversed().thenComparing(Image::name))
        .map(image ->
            new StoredImageView(
                image.name(),
                image.digests().stream().mapToLong(size).sum(),
                image.digests().stream()
                    .filter(digest -> users.getOrDefault(digest, 0L) == 1)
                    .mapToLong(size)
                    .sum(),
                image.pushedAt(),
                survey.holders(image.name()).stream().map(Reply::name).sorted().toList(),
                services.getOrDefault(image.name(), List.of())))
        .toList();
  }

  /**
   * Removes an image from the reachable nodes, and then fails if another node may still store it.
   *
   * @param check throws if the image must stay; it receives the clients that pushed the image, and
   *     runs immediately before the removal
   * @return the image before its removal, or empty if no node has it
   */
  public Optional<StoredImageView> remove(PushedImage image, Consumer<Set<String>> check)
      throws InterruptedException {
    String name = image.toString();
    LayerSurvey survey = stores.survey(LayerQuery.ALL);
    Optional<StoredImageView> view =
        views(survey).stream().filter(it -> it.name().equals(name)).findFirst();
    if (view.isPresent()) {
      check.accept(
          survey.records(name).stream()
              .flatMap(it -> it.pushedBy().stream())
              .collect(Collectors.toSet()));
      // A service can use the same content under a name that has not been recorded yet.
      for (PushedImage alias :
          RetainedImages.of(state).flatMap(it -> PushedImage.parse(it).stream()).toList()) {
        if (alias.digest().equals(image.digest())
            && !alias.equals(image)
            && !replicator.repair(alias, survey, view.get().pushedAt())) {
          throw new ImageTransferException(
              "cannot remove image %s: a service needs its content as %s, which has too few copies; check 'skep status'"
                  .formatted(image.displayName(), alias.displayName()));
        }
      }
    }
    List<String> problems = new ArrayList<>();
    for (Reply reply : survey.replies()) {
      Optional<Image> record = reply.image(name);
      try {
        if (record.isPresent()) {
          stores.of(reply.node()).remove(record.get());
        }
      } catch (IOException e) {
        problems.add("node %s: %s".formatted(reply.name(), e.getMessage()));
      }
    }
    // Only a node itself knows what it stores.
    state.nodesById().stream()
        .filter(node -> survey.count(reply -> reply.node().id().equals(node.id())) == 0)
        .map(node -> "node " + node.meta().name() + " is unreachable")
        .sorted()
        .forEach(problems::add);
    if (!problems.isEmpty()) {
      throw new ImageTransferException(
          "image %s may still be stored (%s), but no other node has it now; when the nodes are available, run 'skep image rm %s' again, or remove a lost node with 'skep node rm --force NODE'"
              .formatted(image.displayName(), String.join("; ", problems), name));
    }
    return view;
  }

  ImageReplicator replicator() {
    return replicator;
  }

  LayerStores stores() {
    return stores;
  }

  @Override
  public void close() {
    stores.close();
  }
}
