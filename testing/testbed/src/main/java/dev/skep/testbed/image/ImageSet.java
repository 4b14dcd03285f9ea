package dev.skep.testbed.image;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A set of images that share the same layers. Each image has its own configuration and manifest.
 */
public final class ImageSet {
  static final String MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json";
  private static final String CONFIG_TYPE = "application/vnd.docker.container.image.v1+json";
  private static final String LAYER_TYPE = "application/vnd.docker.image.rootfs.diff.tar";
  private static final String CREATED = "2026-01-01T00:00:00Z";

  private final List<Layer> layers;

  private ImageSet(List<Layer> layers) {
    this.layers = List.copyOf(layers);
  }

  /**
   * Returns an image set whose base layer is built from the given BusyBox.
   *
   * @param busybox a statically linked BusyBox binary
   * @param applets the command names to link to BusyBox
   */
  public static ImageSet of(byte[] busybox, List<String> applets) {
    return new ImageSet(List.of(Layer.of(RootFileSystem.of(busybox, applets))));
  }

  /** Returns a copy with the given layer added on top. */
  public ImageSet with(Layer layer) {
    return new ImageSet(Stream.concat(layers.stream(), Stream.of(layer)).toList());
  }

  /** Returns the layers, starting with the base layer. */
  List<Layer> layers() {
    return layers;
  }

  /** Returns the image configuration, whose digest is the image ID. */
  byte[] configuration(Image image) {
    List<String> environment = new ArrayList<>(List.of("PATH=/bin:/usr/bin:/usr/sbin"));
    image.environment().entrySet().stream()
        .map(item -> item.getKey() + "=" + item.getValue())
        .sorted()
        .forEach(environment::add);
    Map<String, Map<String, String>> ports =
        image.ports().stream().collect(Collectors.toMap(port -> port + "/tcp", port -> Map.of()));
    return json(
        Map.of(
            "architecture", image.architecture(),
            "os", "linux",
            "created", CREATED,
            "config",
                Map.of(
                    "Cmd",
                    image.command(),
                    "Env",
                    environment,
                    "ExposedPorts",
                    ports,
                    "Labels",
                    image.labels(),
                    "WorkingDir",
                    "/"),
            "rootfs",
                Map.of("type", "layers", "diff_ids", layers.stream().map(Layer::digest).toList()),
            "history",
                layers.stream()
                    .map(item -> Map.of("created", CREATED, "created_by", "skep testbed"))
                    .toList()));
  }

  /** Returns the image manifest, whose digest identifies the image in a registry. */
  byte[] manifest(Image image) {
    byte[] configuration = configuration(image);
    return json(
        Map.of(
            "schemaVersion",
            2,
            "mediaType",
            MANIFEST_TYPE,
            "config",
            Map.of(
                "mediaType",
                CONFIG_TYPE,
                "size",
                configuration.length,
                "digest",
                Digest.of(configuration)),
            "layers",
            layers.stream()
                .map(item ->
                    Map.of(
                        "mediaType",
                        LAYER_TYPE,
                        "size",
                        item.archive().length,
                        "digest",
                        item.digest()))
                .toList()));
  }

  /** Returns the image ID that engines use, in the form "sha256:…". */
  public String id(Image image) {
    return Digest.of(configuration(image));
  }

  /** Returns the manifest digest that registries use, in the form "sha256:…". */
  public String digest(Image image) {
    return Digest.of(manifest(image));
  }

  /**
   * Returns an archive for {@code docker load}.
   *
   * @param images the images to include, keyed by the full reference under which they are loaded
   */
  public byte[] archive(Map<String, Image> images) {
    Tar tar = new Tar();
    List<String> layerFiles = new ArrayList<>();
    for (Layer item : layers) {
      String directory = item.digest().substring("sha256:".length());
      layerFiles.add(directory + "/layer.tar");
      tar.directory(directory, 0755).file(layerFiles.getLast(), 0644, item.archive());
    }
    List<Map<String, Object>> entries = new ArrayList<>();
    Set<String> written = new LinkedHashSet<>();
    images.forEach((reference, image) -> {
      byte[] configuration = configuration(image);
      String file = Digest.hex(configuration) + ".json";
      if (written.add(file)) {
        tar.file(file, 0644, configuration);
      }
      entries.add(Map.of("Config", file, "RepoTags", List.of(reference), "Layers", layerFiles));
    });
    return tar.file("manifest.json", 0644, json(entries)).toBytes();
  }

  /**
   * Returns the files of a read-only registry. Blobs and manifests are named by their hexadecimal
   * digest. Each manifest is also stored under the URL path of its tag.
   */
  public Map<String, byte[]> registryFiles(List<Image> images) {
    Map<String, byte[]> files = new TreeMap<>();
    layers.forEach(layer -> files.put(Digest.hex(layer.archive()), layer.archive()));
    for (Image image : images) {
      files.put(Digest.hex(configuration(image)), configuration(image));
      files.put(Digest.hex(manifest(image)), manifest(image));
      files.put("v2/" + image.repository() + "/manifests/" + image.tag(), manifest(image));
    }
    return files;
  }

  private static byte[] json(Object value) {
    return Json.write(value).getBytes(StandardCharsets.UTF_8);
  }
}
