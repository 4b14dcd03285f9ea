package dev.skep.testbed;

import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.ImagePusher;
import dev.skep.testbed.image.ImageSet;
import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The container images of a test bed. They are built locally from a static BusyBox and are 1 to 2
 * MB each, unless extra layers are added. An image has the same ID and digest in every test bed on
 * a machine. If the test bed has a registry, hosts pull the images from it. Otherwise the images
 * are loaded directly into the engines.
 *
 * <p>The standard images are:
 *
 * <ul>
 *   <li>{@code skep/web:1}, {@code :2} and {@code :3} serve HTTP on port 80 (or $PORT) after
 *       $START_DELAY seconds. On SIGTERM they finish in-flight requests and exit. {@code /} returns
 *       "web:1 HOSTNAME", {@code /healthz} returns "ok" until the file /www/healthz is removed,
 *       {@code /cgi-bin/slow?2} takes two seconds, {@code /cgi-bin/env} returns the environment,
 *       and {@code /cgi-bin/cat?/a/file} returns a file.
 *   <li>{@code skep/web:broken} exits immediately with code 1.
 *   <li>{@code skep/pause:1} sleeps until it receives SIGTERM.
 *   <li>{@code skep/fail:1} exits with code $CODE (default 3) after $DELAY seconds (default 0).
 *   <li>{@code skep/job:1} behaves like {@code skep/fail:1} but exits with code 0.
 * </ul>
 */
public final class Images {
  /** The standard images, which are described in the class documentation. */
  public static final List<Image> STANDARD =
      List.of(
          web("1"),
          web("2"),
          web("3"),
          Image.of("skep/web:broken", "skep-exit").env("CODE", "1"),
          Image.of("skep/pause:1", "skep-pause"),
          Image.of("skep/fail:1", "skep-exit").env("CODE", "3"),
          Image.of("skep/job:1", "skep-exit").env("CODE", "0"));

  private final TestBed bed;
  private final ImageSet contents;

  Images(TestBed bed, ImageSet contents) {
    this.bed = bed;
    this.contents = contents;
  }

  /** Returns a copy whose published images include the given additional layer. */
  public Images with(Layer layer) {
    return new Images(bed, contents.with(layer));
  }

  private static Image web(String version) {
    return Image.of("skep/web:" + version, "skep-web").env("VERSION", version).port(80);
  }

  /** Builds the base layer of all images from this machine's BusyBox. */
  public static ImageSet buildBase() {
    Path busybox =
        Prerequisites.staticBusybox()
            .orElseThrow(() ->
                new TestBedException(
                    "a static BusyBox is required to build images; install busybox-static"));
    try {
      List<String> applets =
          Command.of(busybox.toString(), "--list").run().orThrow().stdout().lines().toList();
      return ImageSet.of(Files.readAllBytes(busybox), applets);
    } catch (IOException e) {
      throw new TestBedException("cannot read %s: %s".formatted(busybox, e), e);
    }
  }

  /**
   * Returns the reference that hosts use for an image, prefixed with the registry's address if
   * there is a registry.
   */
  public String reference(String name) {
    return bed.registry().map(registry -> registry.address() + "/" + name).orElse(name);
  }

  /**
   * Returns the {@link #reference} pinned to the image's digest, such as
   * "10.87.0.250:5000/skep/web:1@sha256:…".
   */
  public String pinned(Image image) {
    return reference(image.name()) + "@" + contents.digest(image);
  }

  /** Returns the digest of the image's manifest, in the form "sha256:…". */
  public String digest(Image image) {
    return contents.digest(image);
  }

  /** Returns the image ID that the engine uses, in the form "sha256:…". */
  public String id(Image image) {
    return contents.id(image);
  }

  /**
   * Makes images available to all hosts by pushing them to the registry or, if there is none,
   * loading them into every running engine.
   */
  public void publish(List<Image> images) {
    if (bed.registry().isEmpty()) {
      load(bed.hosts().stream().filter(Host::isEngineUp).toList(), images);
      return;
    }
    try {
      new ImagePusher(bed.registry().get().address()).push(contents, images);
    } catch (IOException e) {
      throw new TestBedException("cannot push images: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted while pushing images", e);
    }
  }

  /**
   * Loads images into the engines of the given hosts under their {@link #reference} names, so that
   * no pull is needed.
   */
  public void load(List<Host> hosts, List<Image> images) {
    Map<String, Image> named = new LinkedHashMap<>();
    images.forEach(image -> named.put(reference(image.name()), image));
    byte[] archive = contents.archive(named);
    TestBedLifecycle.inParallel(
        hosts.stream().<Runnable>map(host -> () -> load(host, archive)).toList());
  }

  private static void load(Host host, byte[] archive) {
    Path file = host.directory().resolve("images-to-load.tar");
    try {
      Files.write(file, archive);
      host.docker("load", "--quiet", "--input", file.toString()).orThrow();
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new TestBedException("cannot write %s: %s".formatted(file, e), e);
    }
  }
}
