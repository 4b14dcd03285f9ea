package dev.skep.cli.command.image;

import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.Invocation;
import java.time.InstantSource;
import java.util.zip.Deflater;
import java.util.zip.DeflaterInputStream;

/** Sends local images to the cluster, and reports the progress on standard error. */
record ImageUploader(Invocation invocation, DaemonClient daemon) {
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final long MEGABYTE = 1_000_000;

  /** Uploads an image unless the cluster already has it. */
  void push(LocalDocker.Export image) {
    String name = image.reference().displayName();
    String path =
        "/images?name="
            + DaemonClient.encode(image.reference().toString())
            + "&size="
            + image.bytes();
    if (!daemon.withLongTimeout().get(path, PushedImageView.class).nodes().isEmpty()) {
      invocation.printNotice("Image " + name + " is already in the cluster");
      return;
    }
    invocation.printNotice(
        "Pushing image %s (%d MB)".formatted(name, Math.ceilDiv(image.bytes(), MEGABYTE)));
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED)) {
      PushedImageView pushed =
          new LocalDocker(invocation)
              .save(
                  image.id(),
                  archive ->
                      daemon.upload(
                          path + "&deflate=true",
                          new DeflaterInputStream(
                              new ProgressStream(
                                  archive, InstantSource.system(), this::printProgress),
                              deflater,
                              BUFFER_BYTES),
                          PushedImageView.class));
      invocation.printNotice("Stored image " + name + " on " + String.join(", ", pushed.nodes()));
    }
  }

  private void printProgress(long bytes) {
    invocation.printNotice("Sent " + bytes / MEGABYTE + " MB");
  }
}
