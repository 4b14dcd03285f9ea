package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerStore.Client;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Receive;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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

  /** Timeout of a search that only makes a transfer cheaper. */
  private static final Duration OPTIONAL_TIMEOUT = Duration.ofSeconds(2);

  /** Size below which a copy through a manager's open tunnels beats the setup of a connection. */
  static final int SMALL_BYTES = 2 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(LayerStores.class);

  private final ClusterState state;
  private final ImageConnector connector;
  private final List<Node> nodes;
  private final Map<Id, ImageNode> stores = new HashMap<>();

  /** The nodes that are not queried again, so that an operation waits for each only once. */
  private final Set<Id> unreachable = ConcurrentHashMap.newKeySet();

  /** The nodes that have failed to deliver a blob, and may stall on the others too. */
  private final Set<Id> failedSources = ConcurrentHashMap.newKeySet();

  private boolean closed;

  LayerStores(ClusterState state, ImageConnector connector) {
    this.state = state;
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

  /** Returns whether all nodes can transfer layers themselves. */
  boolean hasDataConnections() {
    return connector.local().isPresent() && state.featureLevel() >= FeatureLevel.DATA_CONNECTIONS;
  }

  /** Returns whether a copy of this size between two stores uses a data connection. */
  boolean usesDataConnection(long bytes) {
    return bytes >= SMALL_BYTES && hasDataConnections();
  }

  /** Returns the tickets for a data connection between two different nodes. */
  DataTickets.Pair authorize(Node first, Node second) throws IOException {
    return connector
        .local()
        .flatMap(local -> local.tickets().issue(first.id(), second.id()))
        .orElseThrow(() -> new IOException("this node cannot authorize a data connection"));
  }

  /** Starts to send an upload from this node to another one. */
  UploadMirror mirror(InputStream upload, Node self, Node target, Client client)
      throws IOException {
    DataTickets.Pair tickets = authorize(self, target);
    return new UploadMirror(
        upload,
        new BlobConnection(connector.local().orElseThrow().connector(), tickets.first()),
        target.meta().name(),
        () -> {
          transfers(target).receive(new Receive(tickets.second(), client, null));
          return true;
        },
        UploadMirror.TIMEOUT);
  }

  /** Returns the nodes that are not down, in the order of a survey. */
  List<Node> nodes() {
    return nodes;
  }

  Node holderOf(Layer layer) {
    return state.node(layer.holder()).orElseThrow();
  }

  /** Reads the unverified content of a layer through its holder's tunnel. */
  InputStream read(Layer layer) throws IOException {
    return of(holderOf(layer)).read(layer.blob().digest());
  }

  /** Returns a node's store, which the caller must not close. */
  LayerStore of(Node node) throws IOException {
    return connect(node).store();
  }

  LayerTransfers transfers(Node node) throws IOException {
    return connect(node).transfers();
  }

  private ImageNode connect(Node node) throws IOException {
    synchronized (this) {
      @Nullable ImageNode known = stores.get(node.id());
      if (known != null) {
        return known;
      }
    }
    ImageNode opened;
    try {
      opened = connector.connect(node);
    } catch (UnreachableException e) {
      throw new IOException(e.getMessage(), e);
    }
    synchronized (this) {
      if (!closed && stores.putIfAbsent(node.id(), opened) == null) {
        return opened;
      }
      opened.store().close();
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
    collectRequired(self, query, replies, complete);
    for (List<Node> batch : batches()) {
      collectRequired(batch, query, replies, complete);
      if (complete.test(result(replies)) || sufficient.test(result(replies))) {
        break;
      }
    }
    return result(replies);
  }

  /**
   * Adds responses to a survey until it is complete, but waits only briefly for them.
   *
   * @param likely the nodes to query before all others
   */
  LayerSurvey extend(
      LayerSurvey survey, LayerQuery query, Set<Id> likely, Predicate<LayerSurvey> complete)
      throws InterruptedException {
    Map<Id, Reply> replies = new HashMap<>();
    survey.replies().forEach(reply -> replies.put(reply.node().id(), reply));
    List<List<Node>> batches = batches();
    batches.addFirst(nodes.stream().filter(node -> likely.contains(node.id())).toList());
    long deadline = System.nanoTime() + OPTIONAL_TIMEOUT.toNanos();
    for (List<Node> batch : batches) {
      if (deadline - System.nanoTime() <= 0 || collect(batch, query, replies, complete, deadline)) {
        break;
      }
    }
    return result(replies);
  }

  /** Queries one node, and returns empty unless it responds quickly. */
  Optional<Reply> queryBriefly(Node node, LayerQuery query) throws InterruptedException {
    Map<Id, Reply> replies = new HashMap<>();
    collect(
        List.of(node), query, replies, _ -> false, System.nanoTime() + OPTIONAL_TIMEOUT.toNanos());
    return Optional.ofNullable(replies.get(node.id()));
  }

  private List<List<Node>> batches() {
    List<List<Node>> batches = new ArrayList<>();
    int end = Math.max(COPIES, (int) nodes.stream().filter(node -> node.manager() != null).count());
    for (int start = 0; start < nodes.size(); start = end, end += BATCH) {
      batches.add(nodes.subList(start, Math.min(end, nodes.size())));
    }
    return batches;
  }

  /**
   * Queries some nodes, and marks those as unreachable whose response was needed but is missing.
   */
  private void collectRequired(
      List<Node> batch, LayerQuery query, Map<Id, Reply> replies, Predicate<LayerSurvey> complete)
      throws InterruptedException {
    if (!collect(batch, query, replies, complete, System.nanoTime() + QUERY_TIMEOUT.toNanos())) {
      batch.stream().map(Node::id).filter(id -> !replies.containsKey(id)).forEach(unreachable::add);
    }
  }

  /** Queries some nodes in parallel, and returns whether the survey is complete. */
  private boolean collect(
      List<Node> batch,
      LayerQuery query,
      Map<Id, Reply> replies,
      Predicate<LayerSurvey> complete,
      long deadline)
      throws InterruptedException {
    if (complete.test(result(replies))) {
      return true;
    }
    CompletionService<Optional<Reply>> responses =
        new ExecutorCompletionService<>(Thread::startVirtualThread);
    List<Node> asked =
        batch.stream()
            .filter(node -> !replies.containsKey(node.id()) && !unreachable.contains(node.id()))
            .toList();
    for (Node node : asked) {
      var _ = responses.submit(() -> query(node, query));
    }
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
        return true;
      }
    }
    return false;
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
  private List<Reply> sources(LayerSurvey survey, String digest) {
    return survey.sources(digest).stream()
        .sorted(
            Comparator.comparing((Reply reply) -> failedSources.contains(reply.node().id()))
                .thenComparing(reply -> !isSelf(reply)))
        .toList();
  }

  /**
   * Returns the copies of a layer, starting with the best one for a receiver. A description that no
   * manager confirms comes late, because its sizes may be false. Receivers are distributed over
   * equally good holders.
   */
  List<Layer> copies(LayerSurvey survey, String digest, Node receiver) {
    List<Layer> copies = new ArrayList<>();
    for (Reply source : sources(survey, digest)) {
      Blob blob = Objects.requireNonNull(source.blobs().get(digest));
      boolean trusted =
          survey.count(it -> it.isManager() && blob.equals(it.blobs().get(digest))) > 0;
      copies.add(new Layer(source.node().id(), blob, trusted));
    }
    if (hasDataConnections()) {
      Collections.rotate(copies, nodes.stream().map(Node::id).toList().indexOf(receiver.id()));
      copies.sort(
          Comparator.comparing((Layer copy) -> failedSources.contains(copy.holder()))
              .thenComparing(copy -> !copy.holder().equals(receiver.id()))
              .thenComparing(copy -> !copy.trusted())
              .thenComparing(copy -> state.leader().equals(Optional.of(copy.holder())))
              .thenComparing(copy -> holderOf(copy).manager() == null));
    }
    return copies;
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
        onReadFailure(source.node(), digest, e.getMessage());
        continue;
      }
      return Optional.of(new ImageConfig(image, plain.toByteArray()));
    }
    return Optional.empty();
  }

  /**
   * Lets a node check a blob that could not be copied, so that a corrupt file stops counting.
   *
   * @return whether the node reports that it no longer has the blob
   */
  boolean onReadFailure(Node source, String digest, @Nullable String error) {
    failedSources.add(source.id());
    LOG.warn("cannot copy layer {} from node {}: {}", digest, source.meta().name(), error);
    try {
      of(source).verify(digest);
      return of(source).query(LayerQuery.of(List.of(digest))).blobs().stream()
          .noneMatch(blob -> blob.digest().equals(digest));
    } catch (IOException e) {
      LOG.debug("node {} cannot verify layer {}: {}", source.meta().name(), digest, e.getMessage());
      return false;
    }
  }

  /** Closes all connections, which cancels the queries that are still running. */
  @Override
  public synchronized void close() {
    closed = true;
    stores.values().forEach(node -> node.store().close());
    stores.clear();
  }
}
