package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Load;
import dev.skep.server.leader.image.LayerTransfers.LoadResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans the loads of pushed images on the leader. It selects a holder for each layer, authorizes
 * the data connections, and replaces holders that fail. Thread-safe.
 */
final class ImageLoader {
  /** Maximum number of attempts for a load, each of which avoids the copies that have failed. */
  private static final int MAX_ATTEMPTS = 5;

  /** Maximum number of failures of one copy. The first may be caused by the restart of a relay. */
  private static final int MAX_COPY_FAILURES = 2;

  private static final Logger LOG = LoggerFactory.getLogger(ImageLoader.class);

  private final ImageConnector connector;
  private final Runnable onCopyLost;

  /** The holders of the latest image. They usually have the next one too, which saves a search. */
  private volatile Set<Id> recentHolders = Set.of();

  /** Creates a loader that runs the callback when a holder has found its copy to be damaged. */
  ImageLoader(ImageConnector connector, Runnable onCopyLost) {
    this.connector = connector;
    this.onCopyLost = onCopyLost;
  }

  /**
   * Blocks until the node's engine can run the image.
   *
   * @throws ImageTransferException if the image is lost, does not fit, or cannot be loaded
   */
  void load(ClusterState state, Node target, PushedImage image) throws InterruptedException {
    try (LayerStores stores = new LayerStores(state, connector)) {
      Operation operation = new Operation(state, target, image, stores);
      if (stores.hasDataConnections()) {
        operation.run(operation::loadOnNode);
        return;
      }
      try (ImageArchiveStore engine = connector.engines().apply(target.id())) {
        if (engine.layers(image.toString()).isEmpty()) {
          operation.run(plan -> ArchiveLoader.load(plan, engine, stores::read));
        }
      }
    } catch (IOException | RuntimeFailure | UnreachableException e) {
      throw new ImageTransferException(
          "node %s cannot load the image: %s; check that it is reachable and has enough free disk space"
              .formatted(
                  target.meta().name(), Task.Status.sanitize(String.valueOf(e.getMessage()))));
    }
  }

  @FunctionalInterface
  private interface Attempt {
    LoadResult run(Load plan) throws IOException, InterruptedException;
  }

  /** The attempts to load one image on one node. */
  private final class Operation {
    private final ClusterState state;
    private final Node target;
    private final PushedImage image;
    private final LayerStores stores;
    private final List<Layer> failures = new ArrayList<>();
    private String problem = "no reachable node has the image";

    /** Whether the latest failure revealed no damage, so that another push would not help. */
    private boolean transferFailed;

    Operation(ClusterState state, Node target, PushedImage image, LayerStores stores) {
      this.state = state;
      this.target = target;
      this.image = image;
      this.stores = stores;
    }

    void run(Attempt attempt) throws IOException, InterruptedException {
      LayerQuery query = LayerQuery.of(List.of(image.configDigest()));
      LayerSurvey survey = findHolders(query);
      Optional<ImageConfig> found = stores.config(survey, image);
      if (found.isEmpty()) {
        survey = stores.survey(query);
        found = stores.config(survey, image);
      }
      ImageConfig config = found.orElseThrow(this::lost);
      String node = target.meta().name();
      boolean partial = true;
      for (int i = 0; i < MAX_ATTEMPTS; i++) {
        if (!failures.isEmpty() || !survey.missing(config.layers()).isEmpty()) {
          survey = stores.survey(LayerQuery.of(config.digests()));
        }
        Load plan = plan(config, survey, partial);
        LoadResult result = attempt.run(plan);
        switch (result.outcome()) {
          case LOADED -> {
            LOG.info(
                "loaded image {} on node {}, which had {} of its {} layers",
                image,
                node,
                result.present(),
                plan.layers().size());
            return;
          }
          case NO_SPACE ->
              throw new ImageTransferException(
                  "node %1$s cannot load the image: %2$s; run 'skep describe node %1$s' to see what uses the disk"
                      .formatted(node, result.error()));
          case HOLDER_FAILED -> onHolderFailed(plan, result);
          case ENGINE_FAILED -> {
            if (result.present() == 0) {
              throw new IOException(result.error());
            }
            // A prune may have removed the base since it was inspected.
            LOG.info("loading all layers of image {} on node {}: {}", image, node, result.error());
            partial = false;
          }
        }
      }
      throw lost();
    }

    /** Finds a manager's description of the layers, and then the best nodes to serve them. */
    private LayerSurvey findHolders(LayerQuery query) throws InterruptedException {
      LayerSurvey survey =
          stores.survey(
              query,
              found -> !holders(found.filter(Reply::isManager)).isEmpty(),
              found -> found.isAvailable(image));
      if (!stores.hasDataConnections()) {
        return survey;
      }
      Set<Id> likely = new HashSet<>(Set.of(target.id()));
      // A node that stores the image needs no other holder.
      if (!recentHolders.contains(target.id())) {
        likely.addAll(recentHolders);
      }
      survey =
          stores.extend(
              survey,
              query,
              likely,
              found ->
                  holders(found).contains(target.id())
                      || (holders(found).size() >= stores.requiredCopies()
                          && found.count(reply -> reply.node().id().equals(target.id())) > 0));
      if (holders(survey).size() >= stores.requiredCopies()) {
        recentHolders = holders(survey);
      } else if (survey.records(image.toString()).size() > holders(survey).size()) {
        // A store omits a blob whose file was truncated or deleted.
        onCopyLost.run();
      }
      return survey;
    }

    private Set<Id> holders(LayerSurvey survey) {
      return survey.holders(image.toString()).stream()
          .map(reply -> reply.node().id())
          .collect(Collectors.toSet());
    }

    private Load plan(ImageConfig config, LayerSurvey survey, boolean partial) {
      List<Layer> layers =
          config.layers().stream()
              .map(digest ->
                  stores.copies(survey, digest, target).stream()
                      .min(Comparator.comparingInt(copy -> Collections.frequency(failures, copy)))
                      .filter(copy -> Collections.frequency(failures, copy) < MAX_COPY_FAILURES)
                      .orElseThrow(this::lost))
              .toList();
      List<String> builds =
          state
              .tasksOnNode(target.id())
              .sorted(Comparator.comparing((Task task) -> task.meta().createdAt()).reversed())
              .flatMap(task -> state.serviceRevision(task.revision()).stream())
              .flatMap(revision ->
                  PushedImage.parse(revision.spec().task().container().image()).stream())
              .filter(other -> other.path().equals(image.path()) && !other.equals(image))
              .map(PushedImage::toString)
              .distinct()
              .limit(ArchiveLoader.MAX_BASES)
              .toList();
      String encoded = Base64.getEncoder().encodeToString(config.bytes());
      return new Load(target.id(), image.toString(), encoded, layers, partial, builds, List.of());
    }

    LoadResult loadOnNode(Load plan) throws IOException, InterruptedException {
      try (LayerSenders senders = new LayerSenders(stores)) {
        Load request = plan.withTickets(senders.start(plan.layers(), target));
        return senders.await(() -> stores.transfers(target).load(request));
      } catch (LayerSenders.HolderException e) {
        return new LoadResult(
            LoadResult.Outcome.HOLDER_FAILED, 0, e.layer, String.valueOf(e.getMessage()));
      }
    }

    /** The node may lie, so only the holder's own check can delete the copy. */
    private void onHolderFailed(Load plan, LoadResult result) throws IOException {
      Layer layer =
          plan.layers().stream()
              .filter(it -> it.blob().digest().equals(result.layer()))
              .findFirst()
              .orElseThrow(() -> new IOException("the node sent an invalid response"));
      Node holder = stores.holderOf(layer);
      failures.add(layer);
      transferFailed = !stores.onReadFailure(holder, result.layer(), result.error());
      if (!transferFailed) {
        onCopyLost.run();
      }
      problem =
          "cannot copy layer %s from node %s: %s"
              .formatted(
                  FileLayerStore.abbreviate(result.layer()), holder.meta().name(), result.error());
    }

    private ImageTransferException lost() {
      return new ImageTransferException(
          problem
              + "; "
              + (transferFailed
                  ? "check that node and its connection with 'skep status'"
                  : ClusterImages.restoreHint(image)));
    }
  }
}
