package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import dev.skep.server.leader.image.LayerTransfers.Load;
import dev.skep.server.leader.image.LayerTransfers.LoadResult;
import dev.skep.server.leader.image.LayerTransfers.LoadResult.Outcome;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the plan of an {@link ImageLoader}: it streams an archive with the layers that an engine
 * lacks into that engine. It runs on the engine's node, or on the leader below feature level 2.
 */
final class ArchiveLoader {
  /** The size of missing layers from which it pays to inspect all of the engine's images. */
  private static final long SEARCH_BYTES = 16L << 20;

  /** Maximum number of images to inspect for a common base. */
  static final int MAX_BASES = 32;

  private static final int BUFFER_BYTES = 64 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveLoader.class);

  private final Load plan;
  private final ImageArchiveStore engine;
  private final LayerReader reader;

  /** Opens the unverified content of a layer. */
  @FunctionalInterface
  interface LayerReader {
    InputStream open(Layer layer) throws IOException;
  }

  /** Reports that a node did not deliver a layer. */
  private static final class SourceException extends IOException {
    private static final long serialVersionUID = 1L;
    private final transient Layer source;

    SourceException(Layer source, IOException cause) {
      super(cause.getMessage(), cause);
      this.source = source;
    }
  }

  private ArchiveLoader(Load plan, ImageArchiveStore engine, LayerReader reader) {
    this.plan = plan;
    this.engine = engine;
    this.reader = reader;
  }

  /**
   * Blocks until the engine can run the image, or the attempt has failed.
   *
   * @throws IOException if the plan's configuration does not belong to its image
   */
  static LoadResult load(Load plan, ImageArchiveStore engine, LayerReader reader)
      throws IOException, InterruptedException {
    PushedImage image =
        PushedImage.parse(plan.image()).orElseThrow(() -> new IOException("invalid image name"));
    return new ArchiveLoader(plan, engine, reader)
        .run(new ImageConfig(image, Base64.getDecoder().decode(plan.config())));
  }

  private LoadResult run(ImageConfig config) throws InterruptedException {
    int present = 0;
    try {
      if (engine.layers(plan.image()).isPresent()) {
        return new LoadResult(Outcome.LOADED, plan.layers().size(), "", "");
      }
      present = plan.partial() ? presentLayers(config.layers(), plan.layers()) : 0;
      send(config, plan.layers(), present);
      if (engine.layers(plan.image()).isEmpty()) {
        throw new IOException("the engine cannot run the image after loading it");
      }
      return new LoadResult(Outcome.LOADED, present, "", "");
    } catch (SourceException e) {
      return new LoadResult(
          Outcome.HOLDER_FAILED, present, e.source.blob().digest(), String.valueOf(e.getMessage()));
    } catch (LoadBudget.NoSpaceException e) {
      return new LoadResult(Outcome.NO_SPACE, present, "", String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeFailure e) {
      return new LoadResult(Outcome.ENGINE_FAILED, present, "", String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns how many leading layers the engine has. An engine can reuse a layer only on top of the
   * same layers. The node's tasks usually lead to the previous build without a search.
   */
  private int presentLayers(List<String> digests, List<Layer> layers) throws RuntimeFailure {
    int present = longestBase(digests, layers, plan.builds(), 0);
    return isWorthSearching(layers, present)
        ? longestBase(digests, layers, engine.list(), present)
        : present;
  }

  private int longestBase(
      List<String> digests, List<Layer> layers, List<String> candidates, int known)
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

  private static boolean isWorthSearching(List<Layer> layers, int present) {
    return unpackedBytes(layers.subList(present, layers.size())) >= SEARCH_BYTES;
  }

  private static long unpackedBytes(List<Layer> layers) {
    return layers.stream().mapToLong(layer -> layer.blob().unpackedBytes()).sum();
  }

  /** Both image stores write the whole archive to disk, and then unpack its layers as well. */
  private void send(ImageConfig config, List<Layer> layers, int present)
      throws IOException, InterruptedException {
    List<Layer> missing = layers.subList(present, layers.size());
    long unpacked = unpackedBytes(missing);
    Pipe pipe = Pipe.open();
    try (InputStream archive =
            new BufferedInputStream(Channels.newInputStream(pipe.source()), BUFFER_BYTES);
        OutputStream sink = Channels.newOutputStream(pipe.sink());
        LoadBudget budget =
            new LoadBudget(
                plan.node(),
                () -> engine.space().map(ImageSpaceView::maxBytes).orElse(Long.MAX_VALUE))) {
      budget.reserve(
          unpacked + missing.stream().distinct().mapToLong(layer -> layer.blob().bytes()).sum());
      AtomicReference<@Nullable IOException> writeFailure = new AtomicReference<>();
      AtomicReference<@Nullable Layer> awaited = new AtomicReference<>();
      Thread writer =
          Thread.ofPlatform()
              .daemon()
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
                  LOG.debug("cannot close the archive of image {}", plan.image(), e);
                }
              });
      @Nullable IOException loadFailure = null;
      try {
        StallDetector.run(archive, this::load);
      } catch (IOException e) {
        @Nullable Layer source = awaited.get();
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
      List<Layer> layers,
      List<Layer> missing,
      OutputStream output,
      LoadBudget budget,
      AtomicReference<@Nullable Layer> awaited)
      throws IOException {
    ImageArchive archive = new ImageArchive(output);
    for (Layer source : missing.stream().distinct().toList()) {
      awaited.set(source);
      try (InputStream content = reader.open(source)) {
        awaited.set(null);
        archive.addLayer(
            source,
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
    archive.finish(config, layers.stream().map(Layer::blob).toList());
    output.flush();
  }
}
