package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of one operation to the nodes' layer stores. Thread-safe. */
final class LayerStores implements AutoCloseable {
  /** Number of nodes that store each image, so that one can fail. */
  static final int COPIES = 2;

  /** Number of workers that are queried at the same time. */
  private static final int BATCH = 16;

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(LayerStores.class);

  private final ImageConnector connector;
  private final List<Node> nodes;
  private final Map<Id, LayerStore> stores = new HashMap<>();

  /** The nodes that are not queried again, so that an operation waits for each only once. */
  private final Set<Id> unreachable = ConcurrentHashMap.newKeySet();

  /** The nodes that have failed to deliver a blob, and may stall on the others too. */
  private final Set<Id> failedSources = ConcurrentHashMap.newKeySet();

  private boolean closed;

  LayerStores(ClusterState state, ImageConnector connector) {
    this.connector = connector;
    this.nodes =
        state.nodesById().stream()
            .filter(node -> !node.isDown())
            .sorted(Comparator.comparing(node -> node.manager() == null))
            .toList();
  }

  /** Returns the number of copies that an image must have. Nodes that are down do not count. */
  int requiredCopies() {
    return Math.clamp(nodes.size(), 1, COPIES);
  }

  boolean isSelf(Reply reply) {
    return connector.isSelf(reply.node());
  }

  /** Returns a node's store, which the caller must not close. */
  LayerStore of(Node node) throws IOException {
    synchronized (this) {
      @Nullable LayerStore known = stores.get(node.id());
      if (known != null) {
        return known;
      }
    }
    LayerStore store;
    try {
      store = connector.layers(node);
    } catch (UnreachableException e) {
      throw new IOException(e.getMessage(), e);
    }
    synchronized (this) {
      if (!closed && stores.putIfAbsent(node.id(), store) == null) {
        return store;
      }
      store.close();
      return Optional.ofNullable(stores.get(node.id())).orElseThrow(InterruptedIOException::new);
    }
  }

  /** Queries all nodes that are not down. */
  LayerSurvey survey(LayerQuery query) throws InterruptedException {
    return survey(query, _ -> false, _ -> false);
  }

  /**
   * Queries this node, then the other managers in parallel, and then the workers in batches.
   *
   * @param complete whether further responses cannot improve the result; tested after each one
   * @param sufficient whether no further batch is needed; tested after each batch
   */
  LayerSurvey survey(
      LayerQuery query, Predicate<LayerSurvey> complete, Predicate<LayerSurvey> sufficient)
      throws InterruptedException {
    Map<Id, Reply> replies = new HashMap<>();
    List<Node> self = nodes.stream().filter(connector::isSelf).toList();
    collect(self, query, replies, complete);
    int end = Math.max(COPIES, (int) nodes.stream().filter(node -> node.manager() != null).count());
    for (int start = 0;
        start < nodes.size() && !complete.test(result(replies));
        start = end, end += BATCH) {
      collect(nodes.subList(start, Math.min(end, nodes.size())), query, replies, complete);
      if (sufficient.test(result(replies))) {
        break;
      }
    }
    return result(replies);
  }

  private void collect(
      List<Node> batch, LayerQuery query, Map<Id, Reply> replies, Predicate<LayerSurvey> complete)
      throws InterruptedException {
    CompletionService<Optional<Reply>> responses =
        new ExecutorCompletionService<>(Thread::startVirtualThread);
    List<Node> asked =
        batch.stream()
            .filter(node -> !replies.containsKey(node.id()) && !unreachable.contains(node.id()))
            .toList();
    for (Node node : asked) {
      var _ = responses.submit(() -> query(node, query));
    }
    long deadline = System.nanoTime() + QUERY_TIMEOUT.toNanos();
    for (int i = 0; i < asked.size(); i++) {
      @Nullable Future<Optional<Reply>> response =
          responses.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (response == null) {
        break;
      } else if (response.state() == Future.State.FAILED) {
        throw new IllegalStateException("cannot query a layer store", response.exceptionNow());
      }
      response.resultNow().ifPresent(reply -> replies.put(reply.node().id(), reply));
      if (complete.test(result(replies))) {
        return;
      }
    }
    asked.stream().map(Node::id).filter(id -> !replies.containsKey(id)).forEach(unreachable::add);
  }

  private Optional<Reply> query(Node node, LayerQuery query) {
    try {
      return Optional.of(new Reply(node, of(node).query(query)));
    } catch (IOException e) {
      LOG.debug("cannot query the layers of node {}: {}", node.meta().name(), e.getMessage());
      return Optional.empty();
    }
  }

  private LayerSurvey result(Map<Id, Reply> replies) {
    return new LayerSurvey(
        nodes.stream().map(node -> replies.get(node.id())).filter(Objects::nonNull).toList(),
        nodes.stream().filter(node -> unreachable.contains(node.id())).toList());
  }

  /**
   * Returns the nodes that have a blob, starting with this one, and ending with those that have
   * failed.
   */
  List<Reply> sources(LayerSurvey survey, String digest) {
    return survey.sources(digest).stream()
        .sorted(
            Comparator.comparing((Reply reply) -> failedSources.contains(reply.node().id()))
                .thenComparing(reply -> !isSelf(reply)))
        .toList();
  }

  /**
   * Reads an image's configuration from the first node that has an intact copy.
   *
   * @throws IOException if the configuration is not valid for the image
   */
  Optional<ImageConfig> config(LayerSurvey survey, PushedImage image)
      throws IOException, InterruptedException {
    String digest = image.configDigest();
    for (Reply source : sources(survey, digest)) {
      ByteArrayOutputStream plain = new ByteArrayOutputStream();
      try (InputStream content = of(source.node()).read(digest)) {
        StallDetector.run(
            content,
            watched ->
                BlobVerifier.copy(
                    digest,
                    watched,
                    OutputStream.nullOutputStream(),
                    plain,
                    ImageConfig.MAX_BYTES));
      } catch (IOException e) {
        onReadFailure(source.node(), digest, e);
        continue;
      }
      return Optional.of(new ImageConfig(image, plain.toByteArray()));
    }
    return Optional.empty();
  }

  /** Lets a node check a blob that could not be copied, so that a corrupt file stops counting. */
  void onReadFailure(Node source, String digest, IOException failure) {
    failedSources.add(source.id());
    LOG.warn(
        "cannot copy layer {} from node {}: {}",
        digest,
        source.meta().name(),
        failure.getMessage());
    try {
      of(source).verify(digest);
    } catch (IOException e) {
      LOG.debug("node {} cannot verify layer {}: {}", source.meta().name(), digest, e.getMessage());
    }
  }

  /** Closes all connections, which cancels the queries that are still running. */
  @Override
  public synchronized void close() {
    closed = true;
    stores.values().forEach(LayerStore::close);
    stores.clear();
  }
}
