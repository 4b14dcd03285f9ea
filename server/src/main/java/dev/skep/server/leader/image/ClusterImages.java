package dev.skep.server.leader.image;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.Id;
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
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerStore.Client;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores, finds and removes pushed images in the nodes' layer stores. Use an instance for one
 * operation, because it does not query a node again that was unreachable. All methods block, and
 * report failures as {@link ImageTransferException}.
 */
public final class ClusterImages implements AutoCloseable {
  /** Maximum number of nodes that are tried for an image's copies. */
  private static final int MAX_TARGETS = LayerStores.COPIES + 2;

  /** With less room than this, all nodes are considered even for a small upload. */
  private static final long SCARCE_BYTES = 1L << 30;

  /** With this much room, the manager that receives an upload stores it itself. */
  private static final long AMPLE_BYTES = 8L << 30;

  /** An engine can report a size that is this many times that of the compressed layers. */
  private static final int SIZE_UNCERTAINTY = 4;

  private static final String SPACE_HINT =
      "; free disk space, or remove images that you find with 'skep image ls'";

  private static final Logger LOG = LoggerFactory.getLogger(ClusterImages.class);

  private final ClusterState state;
  private final LayerStores stores;
  private volatile boolean lostConnection;

  /** The nodes that have an image after a replication, and why the others do not. */
  private record Copies(List<Reply> holders, List<String> problems) {}

  /** Creates an instance that uses the nodes in the given state. */
  public ClusterImages(ClusterState state, ImageConnector connector) {
    this.state = state;
    this.stores = new LayerStores(state, connector);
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
              .map(reply -> noSpace(reply, minBytes(request, reply) + 1))
              .toList());
    }
    // A worker's false claim would fail the push, so it counts only if no manager has room.
    LayerSurvey managers = survey.filter(Reply::isManager);
    long ample = Math.max(SCARCE_BYTES, request.bytes());
    return (managers.count(reply -> comfortableRoom(reply) >= ample) > 0 ? managers : survey)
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
   * Verifies an untrusted layer, and stores it on one node. {@link #push} creates the copies.
   *
   * @param bytes the client's upper estimate of the content's size, or 0; it only selects the node
   */
  public Blob upload(String digest, long bytes, Client client, InputStream content)
      throws InterruptedException {
    long needed = Math.max(SCARCE_BYTES, bytes);
    long ample = Math.max(AMPLE_BYTES, bytes);
    LayerSurvey survey =
        stores.survey(
            client.keep(List.of()),
            found ->
                found.count(reply -> stores.isSelf(reply) && comfortableRoom(reply) >= ample) > 0,
            found -> found.count(reply -> comfortableRoom(reply) >= needed) > 0);
    String subject = "layer " + FileLayerStore.abbreviate(digest);
    Reply target =
        survey.replies().stream()
            .min(
                Comparator.comparingLong(
                        (Reply reply) -> -Math.min(reply.view().roomBytes(), bytes))
                    .thenComparingLong(reply -> -Math.min(comfortableRoom(reply), needed))
                    .thenComparing(reply -> !reply.isManager())
                    .thenComparingLong(reply -> -Math.min(reply.view().roomBytes(), AMPLE_BYTES)))
            .orElseThrow(() -> tooFewCopies(subject, survey, List.of()));
    try {
      return StallDetector.run(
          content, watched -> stores.of(target.node()).write(digest, client, watched));
    } catch (IOException e) {
      throw new ImageTransferException(
          "cannot store %s on node %s: %s%s"
              .formatted(subject, target.name(), e.getMessage(), hint(e.getMessage())),
          isConnectionFailure(e));
    }
  }

  /** Returns whether a transfer lost its connection, for example because a manager restarted. */
  private static boolean isConnectionFailure(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case RuntimeFailure runtime -> !(runtime instanceof RuntimeFailure.Rejected);
      default -> failure instanceof UnreachableException || isConnectionFailure(failure.getCause());
    };
  }

  private static long comfortableRoom(Reply reply) {
    return Math.min(reply.view().roomBytes(), reply.view().spareBytes());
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
    LayerSurvey survey = surveyTargets(config, client);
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
    Copies copies =
        replicate(config, new Image(name, config.layers(), now, clients), client, survey);
    if (copies.holders().size() < stores.requiredCopies()) {
      // A copy may have revealed that the only file of a layer is corrupt.
      List<String> missing = surveyTargets(config, client).missing(config.layers());
      if (!missing.isEmpty()) {
        return new PushedImageView(name, List.of(), missing, List.of());
      }
      throw tooFewCopies("image " + image.displayName(), survey, copies.problems());
    }
    release(config, client, survey, copies);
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

  private LayerSurvey surveyTargets(ImageConfig config, Client client) throws InterruptedException {
    int required = stores.requiredCopies();
    return stores.survey(
        client.keep(config.digests()),
        found ->
            found.count(reply -> !reply.mayLeave() && reply.hasAll(config.digests())) >= required,
        found ->
            found.missing(config.layers()).isEmpty()
                && found.count(reply ->
                    !reply.mayLeave()
                        && bytesToCopy(config, found, reply) <= comfortableRoom(reply))
                    >= required);
  }

  private static long bytesToCopy(ImageConfig config, LayerSurvey survey, Reply target) {
    return config.digests().stream()
        .filter(digest -> !target.blobs().containsKey(digest))
        .mapToLong(digest -> survey.blob(digest).map(Blob::bytes).orElse(1L))
        .sum();
  }

  /** Returns whether the copy of an image would leave a node with too little space. */
  private static boolean isCrowded(ImageConfig config, LayerSurvey survey, Reply target) {
    long bytes = bytesToCopy(config, survey, target);
    return bytes > 0 && (target.node().hasDiskPressure() || bytes > comfortableRoom(target));
  }

  /** Creates the copies of an image. If the surveyed nodes fail, it tries the other nodes. */
  private Copies replicate(ImageConfig config, Image record, Client client, LayerSurvey survey)
      throws InterruptedException {
    Copies copies = new Copies(new ArrayList<>(), new ArrayList<>());
    addCopies(config, record, client, survey, survey.replies(), copies);
    if (copies.holders().size() < stores.requiredCopies()) {
      Set<String> tried = survey.replies().stream().map(Reply::name).collect(Collectors.toSet());
      LayerSurvey all = stores.survey(client.keep(config.digests()));
      if (all.missing(config.layers()).isEmpty()) {
        List<Reply> others = all.filter(reply -> !tried.contains(reply.name())).replies();
        addCopies(config, record, client, all, others, copies);
      }
    }
    return copies;
  }

  /** Copies an image to the best of some nodes in parallel, and replaces those that fail. */
  private void addCopies(
      ImageConfig config,
      Image record,
      Client client,
      LayerSurvey survey,
      List<Reply> nodes,
      Copies copies)
      throws InterruptedException {
    List<Reply> holders = copies.holders();
    List<String> problems = copies.problems();
    List<Reply> ranked = new ArrayList<>();
    for (Reply reply : nodes) {
      long bytes = bytesToCopy(config, survey, reply);
      if (bytes > reply.view().roomBytes()) {
        problems.add(noSpace(reply, bytes));
      } else {
        ranked.add(reply);
      }
    }
    List<Reply> present = survey.holders(record.name());
    ranked.sort(
        Comparator.comparing((Reply reply) -> isCrowded(config, survey, reply))
            .thenComparing(reply -> !reply.isManager())
            .thenComparing(Reply::mayLeave)
            .thenComparing(reply -> !present.contains(reply))
            .thenComparingLong(reply -> bytesToCopy(config, survey, reply)));
    Deque<Reply> candidates =
        new ArrayDeque<>(ranked.subList(0, Math.min(MAX_TARGETS, ranked.size())));
    while (holders.size() < stores.requiredCopies() && !candidates.isEmpty()) {
      List<Reply> targets = new ArrayList<>();
      while (holders.size() + targets.size() < stores.requiredCopies() && !candidates.isEmpty()) {
        targets.add(candidates.remove());
      }
      List<Future<Optional<String>>> results;
      try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        results =
            threads.invokeAll(
                targets.stream()
                    .<Callable<Optional<String>>>map(
                        target -> () -> store(config, record, client, survey, target))
                    .toList());
      }
      for (int i = 0; i < targets.size(); i++) {
        Reply target = targets.get(i);
        results.get(i).resultNow().ifPresentOrElse(problems::add, () -> holders.add(target));
      }
    }
  }

  /** Completes an image on one node. Returns the problem if that fails. */
  private Optional<String> store(
      ImageConfig config, Image record, Client client, LayerSurvey survey, Reply target)
      throws InterruptedException {
    try {
      LayerStore store = stores.of(target.node());
      for (String digest : config.digests()) {
        if (target.blobs().containsKey(digest)) {
          continue;
        }
        if (digest.equals(record.config())) {
          StallDetector.run(
              new ByteArrayInputStream(config.bytes()),
              content -> store.write(digest, client, content));
        } else {
          copy(digest, survey, store, client);
        }
      }
      store.commit(record, client);
      return Optional.empty();
    } catch (IOException e) {
      if (isConnectionFailure(e)) {
        lostConnection = true;
      }
      return Optional.of("node " + target.name() + ": " + e.getMessage());
    }
  }

  private void copy(String digest, LayerSurvey survey, LayerStore target, Client client)
      throws IOException, InterruptedException {
    IOException failure = new IOException("no reachable node has the layer");
    for (Reply source : stores.sources(survey, digest)) {
      try (InputStream content = stores.of(source.node()).read(digest)) {
        StallDetector.run(content, watched -> target.write(digest, client, watched));
        return;
      } catch (IOException e) {
        stores.onReadFailure(source.node(), digest, e);
        failure =
            new IOException(
                "cannot copy layer %s from node %s: %s"
                    .formatted(FileLayerStore.abbreviate(digest), source.name(), e.getMessage()),
                e);
      }
    }
    throw failure;
  }

  /** Ends the client's leases on the nodes that do not store the image. */
  private void release(ImageConfig config, Client client, LayerSurvey survey, Copies copies) {
    for (Reply reply : survey.replies()) {
      if (!reply.blobs().isEmpty() && !copies.holders().contains(reply)) {
        try {
          stores.of(reply.node()).query(client.release(config.digests()));
        } catch (IOException e) {
          LOG.debug("the leases on node {} will expire: {}", reply.name(), e.getMessage());
        }
      }
    }
  }

  private static String noSpace(Reply reply, long bytes) {
    return "node "
        + reply.name()
        + ": "
        + new LoadBudget.NoSpaceException(bytes, reply.view().roomBytes()).getMessage();
  }

  private ImageTransferException tooFewCopies(
      String subject, LayerSurvey survey, List<String> problems) {
    String reasons =
        Stream.concat(
                problems.stream(),
                survey.unreachable().stream()
                    .map(node -> "node " + node.meta().name() + " is unreachable"))
            .limit(MAX_TARGETS)
            .collect(Collectors.joining("; "));
    return new ImageTransferException(
        "cannot store %s on %s: %s%s"
            .formatted(
                subject,
                Strings.pluralize(stores.requiredCopies(), "node"),
                reasons.isEmpty() ? "all nodes are down" : reasons,
                hint(reasons)),
        lostConnection || !survey.unreachable().isEmpty());
  }

  private static String hint(@Nullable String problem) {
    return ConfigErrorClassifier.isOutOfSpace(String.valueOf(problem))
        ? SPACE_HINT
        : "; the uploaded layers are kept for an hour, so you can push again";
  }

  /**
   * Replaces the lost copies of an image, and returns whether it has all of them. A manager with
   * room also replaces a worker, which may be about to leave or may lie. Any node replaces a worker
   * if all holders are drained workers. Failures are logged.
   */
  boolean repair(PushedImage image, LayerSurvey all, Instant now) throws InterruptedException {
    String name = image.toString();
    List<Reply> holders = all.holders(name);
    boolean enough = holders.size() >= stores.requiredCopies();
    boolean endangered = holders.stream().allMatch(Reply::mayLeave);
    LayerSurvey better =
        all.filter(reply ->
            (reply.isManager() || endangered) && !reply.mayLeave() && !holders.contains(reply));
    if (enough
        && (better.replies().isEmpty()
            || holders.stream().filter(Reply::isManager).count() >= stores.requiredCopies())) {
      return true;
    }
    try {
      // The tasks that need a lost image report it, and so does the cluster's status.
      Optional<ImageConfig> config = stores.config(all, image);
      if (config.isEmpty() || !all.missing(config.get().layers()).isEmpty()) {
        return false;
      } else if (enough && better.count(it -> !isCrowded(config.get(), all, it)) == 0) {
        return true;
      }
      Optional<Image> known = all.records(name).stream().findFirst();
      Image record =
          new Image(
              name,
              config.get().layers(),
              known.map(Image::pushedAt).filter(now::isAfter).orElse(now),
              known.map(Image::pushedBy).orElseGet(() -> clientsOfContent(image, all)));
      LayerSurvey survey = surveyTargets(config.get(), Client.CLUSTER);
      Copies copies = replicate(config.get(), record, Client.CLUSTER, survey);
      release(config.get(), Client.CLUSTER, survey, copies);
      if (copies.holders().size() < stores.requiredCopies()) {
        LOG.warn(
            "cannot replace a copy of image {}: {}", image, String.join("; ", copies.problems()));
        return false;
      }
      LOG.info(
          "image {} is stored on {}", image, copies.holders().stream().map(Reply::name).toList());
      return true;
    } catch (IOException e) {
      LOG.warn("cannot replace a copy of image {}: {}", image, e.getMessage());
      return false;
    }
  }

  /** Returns who pushed an image under other names, so that a new name does not evade a limit. */
  private static List<String> clientsOfContent(PushedImage image, LayerSurvey all) {
    return all.replies().stream()
        .flatMap(reply -> reply.view().images().stream())
        .filter(record -> record.digests().contains(image.configDigest()))
        .flatMap(record -> record.pushedBy().stream())
        .toList();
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
            && !repair(alias, survey, view.get().pushedAt())) {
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

  LayerStores stores() {
    return stores;
  }

  @Override
  public void close() {
    stores.close();
  }
}
