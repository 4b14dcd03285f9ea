package dev.skep.server.leader.image;

import dev.skep.agent.data.DataTicket;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Node;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerStore.Client;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Receive;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the copies of images for one operation: it selects the nodes, copies the blobs that they
 * lack, and writes the records. All methods block.
 */
final class ImageReplicator {
  /** Maximum number of nodes that are tried for an image's copies. */
  static final int MAX_TARGETS = LayerStores.COPIES + 2;

  private static final Logger LOG = LoggerFactory.getLogger(ImageReplicator.class);

  private final LayerStores stores;
  private volatile boolean lostConnection;

  /** The nodes that have an image after a replication, and why the others do not. */
  record Copies(List<Reply> holders, List<String> problems) {}

  ImageReplicator(LayerStores stores) {
    this.stores = stores;
  }

  /** Returns whether a copy failed because it lost its connection, so that a retry can succeed. */
  boolean hasLostConnection() {
    return lostConnection;
  }

  /** Returns whether a transfer lost its connection, for example because a manager restarted. */
  static boolean isConnectionFailure(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case LayerTransfers.ConnectionLostException _ -> true;
      case RuntimeFailure runtime -> !(runtime instanceof RuntimeFailure.Rejected);
      default -> failure instanceof UnreachableException || isConnectionFailure(failure.getCause());
    };
  }

  /** Leases the blobs of an image, and queries nodes until enough of them can store it. */
  LayerSurvey surveyTargets(ImageConfig config, Client client) throws InterruptedException {
    int required = stores.requiredCopies();
    return stores.survey(
        client.keep(config.digests()),
        found ->
            found.count(reply -> !reply.mayLeave() && reply.hasAll(config.digests())) >= required,
        found ->
            found.missing(config.layers()).isEmpty()
                && found.count(reply ->
                    !reply.mayLeave()
                        && bytesToCopy(config, found, reply) <= reply.comfortableRoom())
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
    return bytes > 0 && (target.node().hasDiskPressure() || bytes > target.comfortableRoom());
  }

  /** Creates the copies of an image. If the surveyed nodes fail, it tries the other nodes. */
  Copies replicate(ImageConfig config, Image record, Client client, LayerSurvey survey)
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
          copy(digest, survey, target.node(), client);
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

  private void copy(String digest, LayerSurvey survey, Node target, Client client)
      throws IOException, InterruptedException {
    IOException failure = new IOException("no reachable node has the layer");
    for (Layer layer : stores.copies(survey, digest, target)) {
      Node source = stores.holderOf(layer);
      try {
        copy(layer, target, client);
        return;
      } catch (IOException e) {
        stores.onReadFailure(source, digest, e.getMessage());
        failure =
            new IOException(
                "cannot copy layer %s from node %s: %s"
                    .formatted(
                        FileLayerStore.abbreviate(digest), source.meta().name(), e.getMessage()),
                e);
      }
    }
    throw failure;
  }

  private void copy(Layer layer, Node target, Client client)
      throws IOException, InterruptedException {
    if (stores.usesDataConnection(layer.blob().unpackedBytes())) {
      try (LayerSenders senders = new LayerSenders(stores)) {
        DataTicket ticket = senders.start(List.of(layer), target).getFirst();
        senders.await(() -> {
          stores.transfers(target).receive(new Receive(ticket, client, layer));
          return true;
        });
      }
    } else {
      try (InputStream content = stores.read(layer)) {
        StallDetector.run(
            content, watched -> stores.of(target).write(layer.blob().digest(), client, watched));
      }
    }
  }

  /** Ends the client's leases on the nodes that do not store the image. */
  void release(ImageConfig config, Client client, LayerSurvey survey, Copies copies) {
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

  static String noSpace(Reply reply, long bytes) {
    return "node "
        + reply.name()
        + ": "
        + new LoadBudget.NoSpaceException(bytes, reply.view().roomBytes()).getMessage();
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
      // The search for targets can end before it reaches a worker that could spare the leader.
      LayerSurvey survey =
          stores.extend(
              surveyTargets(config.get(), Client.CLUSTER),
              LayerQuery.of(config.get().digests()),
              holders.stream().map(reply -> reply.node().id()).collect(Collectors.toSet()),
              found -> found.holders(name).size() >= holders.size());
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
}
