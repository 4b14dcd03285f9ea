package dev.skep.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** A {@code docker} command with one image, which imitates the output of several engines. */
final class FakeDocker {
  enum Engine {
    CLASSIC_20,
    CLASSIC_28,
    /** A classic store whose driver has a name that the containerd store can also have. */
    CLASSIC_ZFS,
    CONTAINERD,
    CONTAINERD_WITHOUT_BUILDX,
    /** A containerd store in which a build changes the image's configuration. */
    CONTAINERD_INEXACT
  }

  private static final String SCRIPT =
      """
      #!/bin/sh
      cd "${0%/*}"
      case $1 in
        image) cat inspect ;;
        save) echo save >>exports; cat archive ;;
        build)
          read -r from
          [ -e report ] || exit 125
          for argument; do
            case $argument in
              --metadata-file=*) cat report >"${argument#*=}" ;;
              *dest=*) dest=${argument#*dest=}; echo oci >>exports; cp -R blobs "${dest%,*}" ;;
            esac
          done ;;
      esac
      """;

  private final Path directory;
  private final Engine engine;

  FakeDocker(Path directory, Engine engine) throws IOException {
    this.directory = directory;
    this.engine = engine;
    Files.createDirectories(directory.resolve("blobs/sha256"));
    Files.writeString(directory.resolve("exports"), "");
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve("docker"), SCRIPT),
        PosixFilePermissions.fromString("rwx------"));
  }

  static String digest(String content) {
    return Digests.of(content.getBytes(UTF_8));
  }

  /** Returns the exports since the last call, each as {@code save} or {@code oci}. */
  List<String> takeExports() throws IOException {
    List<String> exports = Files.readAllLines(directory.resolve("exports"));
    Files.writeString(directory.resolve("exports"), "");
    return exports;
  }

  /** Replaces the image, and returns the digest of its configuration. */
  String build(String... layers) throws IOException {
    String diffIds = Stream.of(layers).map(it -> '"' + digest(it) + '"').collect(joining(","));
    String config = "{\"architecture\":\"amd64\",\"rootfs\":{\"diff_ids\":[" + diffIds + "]}}";
    boolean containerd = engine.name().startsWith("CONTAINERD");
    Map<String, byte[]> files = new TreeMap<>();
    List<String> descriptors = new ArrayList<>();
    for (String layer : layers) {
      byte[] plain = layer.getBytes(UTF_8);
      byte[] stored = containerd ? gzip(plain) : plain;
      descriptors.add("{\"digest\":\"" + Digests.of(stored) + "\"}");
      files.put(engine == Engine.CLASSIC_20 ? files.size() + "/layer.tar" : pathOf(stored), stored);
    }
    String manifest =
        "{\"config\":{\"digest\":\"%s\"},\"layers\":%s}".formatted(digest(config), descriptors);
    if (engine == Engine.CLASSIC_20) {
      files.put(Digests.hex(digest(config)) + ".json", config.getBytes(UTF_8));
    } else {
      Stream.of(config, manifest)
          .map(text -> text.getBytes(UTF_8))
          .forEach(blob -> files.put(pathOf(blob), blob));
    }
    writeArchive(files);
    if (engine == Engine.CONTAINERD) {
      writeBuild(files, manifest, config);
    } else if (engine == Engine.CONTAINERD_INEXACT) {
      String otherConfig = config + " ";
      String otherManifest = manifest.replace(digest(config), digest(otherConfig));
      files.remove(pathOf(manifest.getBytes(UTF_8)));
      Stream.of(otherConfig, otherManifest)
          .map(text -> text.getBytes(UTF_8))
          .forEach(blob -> files.put(pathOf(blob), blob));
      writeBuild(files, otherManifest, otherConfig);
    }
    Files.writeString(
        directory.resolve("inspect"),
        """
        [{"Id": "%s", "Os": "linux", "Architecture": "amd64", "Size": 1000, "RepoTags": ["web:1"],
          "Comment": "%s", "GraphDriver": {"Name": "%s"}, "RootFS": {"Layers": [%s]},
          "Config": {"OnBuild": null}}]
        """
            .formatted(
                digest(containerd ? manifest : config),
                containerd ? "buildkit.dockerfile.v0" : "",
                containerd ? "overlayfs" : engine == Engine.CLASSIC_ZFS ? "zfs" : "overlay2",
                diffIds));
    return digest(config);
  }

  /** Changes the output of {@code docker image inspect}. */
  void editDescription(String text, String replacement) throws IOException {
    Path file = directory.resolve("inspect");
    Files.writeString(file, Files.readString(file).replace(text, replacement));
  }

  void writeArchive(Map<String, byte[]> files) throws IOException {
    try (var tar =
        new TarArchiveOutputStream(Files.newOutputStream(directory.resolve("archive")))) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        TarArchiveEntry entry = new TarArchiveEntry(file.getKey());
        entry.setSize(file.getValue().length);
        tar.putArchiveEntry(entry);
        tar.write(file.getValue());
        tar.closeArchiveEntry();
      }
    }
  }

  private void writeBuild(Map<String, byte[]> files, String manifest, String config)
      throws IOException {
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.write(directory.resolve(file.getKey()), file.getValue());
    }
    Files.writeString(
        directory.resolve("report"),
        "{\"containerimage.digest\":\"%s\",\"containerimage.config.digest\":\"%s\"}"
            .formatted(digest(manifest), digest(config)));
  }

  private static String pathOf(byte[] blob) {
    return "blobs/sha256/" + Digests.hex(Digests.of(blob));
  }

  static byte[] gzip(byte[] content) throws IOException {
    try (InputStream gzip = new GzipStream(new ByteArrayInputStream(content))) {
      return gzip.readAllBytes();
    }
  }
}
