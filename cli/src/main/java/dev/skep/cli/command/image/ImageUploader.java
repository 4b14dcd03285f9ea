package dev.skep.cli.command.image;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageCheckRequest;
import dev.skep.api.wire.rest.ImageCheckView;
import dev.skep.api.wire.rest.ImagePushRequest;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.text.DockerFormat;
import java.io.IOException;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Sends local images to the cluster, and reports the progress on standard error. */
final class ImageUploader {
  /**
   * Maximum number of times that the missing layers are uploaded. A layer is missing again only if
   * its node fails before the push is complete.
   */
  private static final int MAX_ROUNDS = 3;

  /**
   * A local image that is ready to be pushed.
   *
   * @param reference the name under which the cluster stores it
   */
  record Image(LocalImage local, PushedImage reference) {}

  private final Invocation invocation;
  private final DaemonClient daemon;
  private final LocalDocker docker;
  private final RetryingClient client;

  ImageUploader(Invocation invocation, DaemonClient daemon) {
    this.invocation = invocation;
    this.daemon = daemon;
    docker = new LocalDocker(invocation);
    client = new RetryingClient(invocation, daemon);
  }

  /** Determines the name of an image in the cluster. It uploads nothing. */
  Image identify(LocalImage image) {
    String digest = image.id();
    if (!image.classic()) {
      try (BlobCache cache = BlobCache.open(invocation)) {
        digest = new ImageExporter(docker, cache, image).configDigest(() -> lacksLayers(image));
      } catch (IOException e) {
        throw failure(image, e);
      }
    }
    String path = ImageName.of(image.name()).path();
    return new Image(image, new PushedImage(path, image.architecture(), Digests.hex(digest)));
  }

  private boolean lacksLayers(LocalImage image) {
    try {
      return !missingLayers(daemon.withLongTimeout(), image).isEmpty();
    } catch (DaemonException e) {
      return false; // A viewer can compare builds. A push sends the request again, and fails then.
    }
  }

  private static List<String> missingLayers(DaemonClient manager, LocalImage image) {
    var request = new ImageCheckRequest(image.architecture(), image.layers(), image.bytes());
    return manager.post("/images/check", request, ImageCheckView.class).missing().stream()
        .filter(image.layers()::contains)
        .toList();
  }

  /**
   * Uploads the parts of an image that the cluster lacks, and returns when its copies are on disk.
   *
   * @throws CliException if the image cannot be exported
   * @throws DaemonException if the cluster rejects the image, or an outage lasts too long
   */
  void push(Image image) {
    String name = image.reference().displayName();
    PushedImageView stored = commit(image, new byte[0]);
    if (stored.nodes().isEmpty()) {
      invocation.printNotice("Pushing image " + name);
      stored = upload(image);
      invocation.printNotice("Stored image " + name + " on " + String.join(", ", stored.nodes()));
    } else {
      invocation.printNotice("Image " + name + " is already in the cluster");
    }
    stored.warnings().forEach(warning -> invocation.printNotice("warning: " + warning));
  }

  private PushedImageView upload(Image image) {
    LocalImage local = image.local();
    String configDigest = Digests.PREFIX + image.reference().digest();
    Set<String> uploaded = new HashSet<>();
    long bytes = 0;
    try (BlobCache cache = BlobCache.open(invocation)) {
      ImageExporter exporter = new ImageExporter(docker, cache, local);
      for (int round = 0; round < MAX_ROUNDS; round++) {
        List<String> missing = client.call(manager -> missingLayers(manager, local));
        byte[] config;
        try (LayerUploads uploads = new LayerUploads(invocation, client, missing.size())) {
          config = exporter.export(configDigest, missing, uploads::start);
          bytes += uploads.await();
        }
        uploaded.addAll(missing);
        PushedImageView stored = commit(image, config);
        if (!stored.nodes().isEmpty()) {
          invocation.printNotice(
              "Uploaded %d of %d layers, %s (%d bytes)"
                  .formatted(
                      uploaded.size(),
                      Set.copyOf(local.layers()).size(),
                      DockerFormat.bytes(bytes),
                      bytes));
          return stored;
        }
      }
    } catch (IOException e) {
      throw failure(local, e);
    }
    throw CliException.failed(
        "cannot push %s: the cluster lost uploaded layers %d times; check the nodes with 'skep status'"
            .formatted(local.name(), MAX_ROUNDS));
  }

  private PushedImageView commit(Image image, byte[] config) {
    String path = "/images?name=" + DaemonClient.encode(image.reference().toString());
    var request = new ImagePushRequest(Base64.getEncoder().encodeToString(config));
    return client.call(manager -> manager.put(path, request, PushedImageView.class));
  }

  private static CliException failure(LocalImage image, IOException cause) {
    return CliException.failed("cannot export image " + image.name() + ": " + cause);
  }
}
