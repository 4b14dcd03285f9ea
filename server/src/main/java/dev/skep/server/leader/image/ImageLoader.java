package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerSurvey.Reply;
import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads one pushed image from the layer stores into one node's engine. */
final class ImageLoader {
  /** The size of missing layers from which it pays to inspect all of the engine's images. */
  private static final long SEARCH_BYTES = 16L << 20;

  /** Maximum number of images to inspect for a common base. */
  private static final int MAX_BASES = 32;

  /** Maximum number of loads, each of which avoids the sources that have failed. */
  private static final int MAX_ATTEMPTS = 4;

  private static final int BUFFER_BYTES = 64 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(ImageLoader.class);

  private final ClusterState state;
  private final Node target;
  private final PushedImage image;
  private final LayerStores stores;
  private final ImageArchiveStore engine;
  private final Set<Source> failedSources = new HashSet<>();
  private String problem = "no reachable node has the image";

  /** One node's copy of a layer. */
  private record Source(Node node, Blob blob) {}

  /** Reports that a node did not deliver a layer. */
  private static final class SourceException extends IOException {
    private static final long serialVersionUID = 1L;
    private final transient Source source;

    SourceException(Source source, IOException cause) {
      super(cause.getMessage(), cause);
      this.source = source;
    }
  }

  private ImageLoader(
      ClusterState state,
      Node target,
      PushedImage image,
      LayerStores stores,
      ImageArchiveStore engine) {
    this.state = state;
    this.target = target;
    this.image = image;
    this.stores = stores;
    this.engine = engine;
  }

  /**
   * Blocks until the node's engine can run the image.
   *
   * @throws ImageTransferException if the image is lost, does not fit, or cannot be loaded
   */
  static void load(ClusterState state, ImageConnector connector, Node target, PushedImage image)
      throws InterruptedException {
    String node = target.meta().name();
    try (ImageArchiveStore engine = connector.engines().apply(target.id());
        LayerStores stores = new LayerStores(state, connector)) {
      if (engine.layers(image.toString()).isEmpty()) {
        new ImageLoader(state, target, image, stores, engine).run();
      }
    } catch (LoadBudget.NoSpaceException e) {
      throw new ImageTransferException(
          "node %1$s cannot load the image: %2$s; run 'skep describe node %1$s' to see what uses the disk"
              .formatted(node, e.getMessage()));
    } catch (IOException | RuntimeFailure | UnreachableException e) {
      throw new ImageTransferException(
          "node %s cannot load the image: %s; check that it is reachable and has enough free disk space"
              .formatted(node, Task.Status.sanitize(String.valueOf(e.getMessage()))));
    }
  }

  private void run() throws IOException, RuntimeFailure, InterruptedException {
    LayerSurvey survey =
        stores.survey(
            LayerQuery.of(List.of(image.configDigest())),
            found -> found.holders(image.toString()).stream().anyMatch(Reply::isManager),
            found -> found.isAvailable(image));
    Optional<ImageConfig> found = stores.config(survey, image);
    if (found.isEmpty()) {
      survey = stores.survey(LayerQuery.of(List.of(image.configDigest())));
      found = stores.config(survey, image);
    }
    ImageConfig config = found.orElseThrow(this::lost);
    boolean partial = true;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (!failedSources.isEmpty() || !survey.missing(config.layers()).isEmpty()) {
        survey = stores.survey(LayerQuery.of(config.digests()));
      }
      List<Source> layers = chooseSources(config, survey);
      int present = partial ? presentLayers(config.layers(), layers) : 0;
      try {
        send(config, layers, present);
        if (engine.layers(image.toString()).isEmpty()) {
          throw new IOException("the engine cannot run the image after loading it");
        }
        LOG.info(
            "loaded image {} on node {}, which had {} of its {} layers",
            image,
            target.meta().name(),
            present,
            layers.size());
        return;
      } catch (SourceException e) {
        failedSources.add(e.source);
        stores.onReadFailure(e.source.node(), e.source.blob().digest(), e);
        problem =
            "cannot copy layer %s from node %s: %s"
                .formatted(
                    FileLayerStore.abbreviate(e.source.blob().digest()),
                    e.source.node().meta().name(),
                    Task.Status.sanitize(String.valueOf(e.getMessage())));
      } catch (LoadBudget.NoSpaceException e) {
        throw e;
      } catch (IOException e) {
        if (present == 0) {
          throw e;
        }
        // A prune may have removed the base since it was inspected.
        LOG.info(
            "loading all layers of image {} on node {}: {}",
            image,
            target.meta().name(),
            Task.Status.sanitize(String.valueOf(e.getMessage())));
        partial = false;
      }
    }
    throw lost();
  }

  private ImageTransferException lost() {
    return new ImageTransferException(problem + "; " + ClusterImages.restoreHint(image));
  }

  private List<Source> chooseSources(ImageConfig config, LayerSurvey survey) {
    return config.layers().stream()
        .map(digest ->
            stores.sources(survey, digest).stream()
                .map(reply ->
                    new Source(reply.node(), Objects.requireNonNull(reply.blobs().get(digest))))
                .filter(source -> !failedSources.contains(source))
                .findFirst()
                .orElseThrow(this::lost))
        .toList();
  }

  /**
   * Returns how many leading layers the engine has. An engine can reuse a layer only on top of the
   * same layers. The node's tasks usually lead to the previous build without a search.
   */
  private int presentLayers(List<String> digests, List<Source> layers) throws RuntimeFailure {
    List<String> builds =
        state
            .tasksOnNode(target.id())
            .sorted(Comparator.comparing((Task task) -> task.meta().createdAt()).reversed())
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .flatMap(
                revision -> PushedImage.parse(revision.spec().task().container().image()).stream())
            .filter(other -> other.path().equals(image.path()) && !other.equals(image))
            .map(PushedImage::toString)
            .distinct()
            .toList();
    int present = longestBase(digests, layers, builds, 0);
    return isWorthSearching(layers, present)
        ? longestBase(digests, layers, engine.list(), present)
        : present;
  }

  private int longestBase(
      List<String> digests, List<Source> layers, List<String> candidates, int known)
      throws RuntimeFailure {
    int longest = known;
    for (String candidate : candidates.subList(0, Math.min(MAX_BASES, candidates.size()))) {
      List<String> base = engine.layers(candidate).orElse(List.of());
      int shared = 0;
      while (shared < Math.min(base.size(), digests.size())
          && digests.get(shared).equals(base.get(shared))) {
        shared++;
      }
      longest = Math.max(longest, shared);
      if (!isWorthSearching(layers, longest)) {
        break;
      }
    }
    return longest;
  }

  private static boolean isWorthSearching(List<Source> layers, int present) {
    return unpackedBytes(layers.subList(present, layers.size())) >= SEARCH_BYTES;
  }

  private static long unpackedBytes(List<Source> layers) {
    return layers.stream().mapToLong(layer -> layer.blob().unpackedBytes()).sum();
  }

  /** Both image stores write the whole archive to disk, and then unpack its layers as well. */
  private void send(ImageConfig config, List<Source> layers, int present)
      throws IOException, InterruptedException {
    List<Source> missing = layers.subList(present, layers.size());
    long unpacked = unpackedBytes(missing);
    Pipe pipe = Pipe.open();
    try (InputStream archive = Channels.newInputStream(pipe.source());
        OutputStream sink = Channels.newOutputStream(pipe.sink());
        LoadBudget budget =
            new LoadBudget(
                target.id(),
                () -> engine.space().map(ImageSpaceView::maxBytes).orElse(Long.MAX_VALUE))) {
      budget.reserve(
          unpacked + missing.stream().distinct().mapToLong(layer -> layer.blob().bytes()).sum());
      AtomicReference<@Nullable IOException> writeFailure = new AtomicReference<>();
      AtomicReference<@Nullable Source> awaited = new AtomicReference<>();
      Thread writer =
          Thread.ofVirtual()
              .name("skep-image-archive")
              .start(() -> {
                try (sink) {
                  try {
                    write(
                        config,
                        layers,
                        missing,
                        new BufferedOutputStream(sink, BUFFER_BYTES),
                        budget,
                        awaited);
                  } catch (IOException e) {
                    // Record the cause before the engine sees the end of the archive.
                    if (pipe.source().isOpen()) {
                      writeFailure.set(e);
                    }
                  }
                } catch (IOException e) {
                  LOG.debug("cannot close the archive of image {}", image, e);
                }
              });
      @Nullable IOException loadFailure = null;
      try {
        StallDetector.run(archive, this::load);
      } catch (IOException e) {
        @Nullable Source source = awaited.get();
        loadFailure =
            source != null && StallDetector.isStall(e) ? new SourceException(source, e) : e;
      } finally {
        pipe.source().close();
        writer.interrupt();
      }
      @Nullable IOException failure = Optional.ofNullable(writeFailure.get()).orElse(loadFailure);
      if (failure != null) {
        throw failure;
      }
    }
  }

  private boolean load(InputStream archive) throws IOException {
    try {
      engine.load(archive);
      return true;
    } catch (RuntimeFailure e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Writes the archive. {@code awaited} holds the source for as long as a read waits for it. */
  private void write(
      ImageConfig config,
      List<Source> layers,
      List<Source> missing,
      OutputStream output,
      LoadBudget budget,
      AtomicReference<@Nullable Source> awaited)
      throws IOException {
    ImageArchive archive = new ImageArchive(output);
    for (Source source : missing.stream().distinct().toList()) {
      awaited.set(source);
      try (InputStream content = stores.of(source.node()).read(source.blob().digest())) {
        awaited.set(null);
        archive.addLayer(
            source.blob(),
            new FilterInputStream(content) {
              @Override
              public int read(byte[] buffer, int offset, int length) throws IOException {
                awaited.set(source);
                int count = in.read(buffer, offset, length);
                awaited.set(null);
                return count;
              }
            });
      } catch (IOException e) {
        throw new SourceException(source, e);
      }
    }
    if (unpackedBytes(missing) >= SEARCH_BYTES) {
      // The disk may have filled up during the transfer.
      budget.reserve(unpackedBytes(missing));
    }
    archive.finish(config, layers.stream().map(Source::blob).toList());
    output.flush();
  }
}
