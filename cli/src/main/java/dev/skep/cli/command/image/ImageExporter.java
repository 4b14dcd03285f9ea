package dev.skep.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Reads an image from the cheapest source that has it: the cache, BuildKit's OCI exporter, or
 * {@code docker save}. See "Exports" in docs/internals/images.md.
 */
record ImageExporter(LocalDocker docker, BlobCache cache, LocalImage image) {
  /**
   * The metadata of the image, verified against its root digest.
   *
   * @param config the digest of the configuration
   * @param blobs the digest of each layer's file, by diff ID
   */
  private record Metadata(String config, Map<String, String> blobs) {}

  /**
   * Returns the digest of the configuration.
   *
   * @param needsLayers returns whether layers will be uploaded. They are then exported to the cache
   *     at the same time, so that the engine exports the image only once
   * @throws CliException if the engine cannot export the image
   */
  String configDigest(BooleanSupplier needsLayers) throws IOException {
    Optional<Metadata> metadata = metadata();
    if (metadata.isEmpty()) {
      boolean withLayers = cache.hasRoomFor(image.bytes()) && needsLayers.getAsBoolean();
      if (withLayers) {
        docker.exportLayout(image, cache.directory());
      } else {
        Optional<String> digest = docker.configDigest(image, cache.createTempFile());
        if (digest.isPresent()) {
          return digest.get();
        }
      }
      metadata = metadata();
      if (metadata.isEmpty()) {
        saveToCache(withLayers);
        metadata = metadata();
      }
    }
    return metadata.orElseThrow(this::incomplete).config();
  }

  private void saveToCache(boolean withLayers) {
    docker.save(
        image,
        (digest, isMetadata, content) -> {
          if (isMetadata || (withLayers && !digest.isEmpty())) {
            cache.add(digest, content);
          }
          return true;
        });
  }

  /**
   * Passes layers to a receiver, and returns the exact bytes of the configuration. The export
   * pauses while the receiver blocks.
   *
   * @param layers the diff IDs of the layers to export
   * @throws CliException if the engine cannot export them
   */
  byte[] export(String configDigest, Collection<String> layers, Consumer<LayerFile> receiver)
      throws IOException {
    Optional<List<LayerFile>> files = cached(layers);
    if (files.isEmpty() && cache.hasRoomFor(image.bytes())) {
      docker.exportLayout(image, cache.directory());
      files = cached(layers);
    }
    if (files.isPresent()) {
      files.get().forEach(receiver);
    } else {
      stream(configDigest, new HashSet<>(layers), receiver);
    }
    return cache.read(configDigest).orElseThrow(this::incomplete);
  }

  /** Returns the files of the layers, if the cache has all of them and the configuration. */
  private Optional<List<LayerFile>> cached(Collection<String> layers) throws IOException {
    Optional<Metadata> metadata = metadata();
    if (metadata.isEmpty()) {
      return Optional.empty();
    }
    List<LayerFile> files = new ArrayList<>();
    // This also marks the other layers as used, so that the next export need not write them.
    for (Map.Entry<String, String> blob : metadata.get().blobs().entrySet()) {
      cache
          .find(blob.getValue())
          .filter(_ -> layers.contains(blob.getKey()))
          .ifPresent(file -> files.add(new LayerFile(blob.getKey(), file, false)));
    }
    return files.size() == layers.size() ? Optional.of(files) : Optional.empty();
  }

  /** Reads {@code docker save} until it has delivered the configuration and the wanted layers. */
  private void stream(String configDigest, Set<String> wanted, Consumer<LayerFile> receiver)
      throws IOException {
    Map<String, String> diffIds = new HashMap<>();
    image.layers().forEach(layer -> diffIds.put(layer, layer));
    metadata().ifPresent(known -> known.blobs().forEach((layer, blob) -> diffIds.put(blob, layer)));
    docker.save(
        image,
        (digest, isMetadata, content) -> {
          String diffId = diffIds.getOrDefault(digest, "");
          if (isMetadata && diffId.isEmpty()) {
            if (!image.classic() || digest.equals(configDigest)) {
              cache.add(digest, content);
            }
          } else if (diffId.isEmpty() ? !wanted.isEmpty() : wanted.contains(diffId)) {
            offer(diffId, content, wanted, receiver);
          }
          return !wanted.isEmpty() || cache.read(configDigest).isEmpty();
        });
    if (!wanted.isEmpty()) {
      throw incomplete();
    }
  }

  private void offer(
      String knownDiffId, InputStream content, Set<String> wanted, Consumer<LayerFile> receiver)
      throws IOException {
    Path file = cache.spool(content);
    String diffId = knownDiffId.isEmpty() ? LayerFile.diffIdOf(file) : knownDiffId;
    if (wanted.remove(diffId)) {
      receiver.accept(new LayerFile(diffId, file, true));
    } else {
      Files.delete(file);
    }
  }

  private Optional<Metadata> metadata() throws IOException {
    return resolve(image.root(), image.layers());
  }

  /**
   * Follows the digests in the cache from an index or a manifest to the image's configuration.
   * Content digests cannot form a cycle.
   */
  private Optional<Metadata> resolve(String digest, List<String> blobs) throws IOException {
    Optional<String> text = cache.read(digest).map(bytes -> new String(bytes, UTF_8));
    if (text.isEmpty()) {
      return Optional.empty();
    }
    Tree json = JsonReader.read(text.get());
    if (!json.at("rootfs").isNull()) {
      if (!json.at("architecture").text().equals(image.architecture())
          || !json.at("rootfs").at("diff_ids").strings().equals(image.layers())
          || blobs.size() != image.layers().size()) {
        return Optional.empty();
      }
      Map<String, String> byDiffId = new HashMap<>();
      for (int i = 0; i < blobs.size(); i++) {
        byDiffId.put(image.layers().get(i), blobs.get(i));
      }
      return Optional.of(new Metadata(digest, byDiffId));
    }
    for (Tree manifest : json.at("manifests").items()) {
      Optional<Metadata> found = resolve(manifest.at("digest").text(), blobs);
      if (found.isPresent()) {
        return found;
      }
    }
    return resolve(
        json.at("config").at("digest").text(),
        json.at("layers").items().stream().map(layer -> layer.at("digest").text()).toList());
  }

  private CliException incomplete() {
    return LocalDocker.incomplete(image.name());
  }
}
