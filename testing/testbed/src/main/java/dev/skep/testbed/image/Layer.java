package dev.skep.testbed.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * An image layer, stored as a tar archive. It is not compressed, because it never leaves this
 * machine and speed matters more than size.
 */
public final class Layer {
  private final byte[] archive;
  private final String digest;

  private Layer(byte[] archive) {
    this.archive = archive;
    this.digest = Digest.of(archive);
  }

  static Layer of(byte[] archive) {
    return new Layer(archive);
  }

  /** Reads a layer from a tar archive. */
  public static Layer read(Path archive) throws IOException {
    return new Layer(Files.readAllBytes(archive));
  }

  /**
   * Returns a layer of world-executable files.
   *
   * @param directory the resource directory that contains the files, relative to this class
   * @param paths the file paths in both the resource directory and the image, such as "bin/tool"
   */
  public static Layer ofFiles(String directory, List<String> paths) {
    Tar tar = new Tar();
    Set<Path> directories = new TreeSet<>();
    for (String path : paths) {
      for (Path entry = Path.of(path).getParent(); entry != null; entry = entry.getParent()) {
        directories.add(entry);
      }
    }
    directories.forEach(entry -> tar.directory(entry.toString(), 0755));
    paths.forEach(entry -> tar.file(entry, 0755, ImageFiles.read(directory + "/" + entry)));
    return new Layer(tar.toBytes());
  }

  /** Returns a unique layer that contains one file with the given number of random bytes. */
  public static Layer random(int bytes) {
    byte[] content = new byte[bytes];
    new SplittableRandom().nextBytes(content);
    return new Layer(new Tar().file("random", 0644, content).toBytes());
  }

  byte[] archive() {
    return archive;
  }

  /** Returns the layer's digest in the form "sha256:…". */
  String digest() {
    return digest;
  }
}
