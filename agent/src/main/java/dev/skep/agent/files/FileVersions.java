package dev.skep.agent.files;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.api.Bytes;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The volume of a writable project file. It has one file for each deployed content, named after the
 * hash of that content. A container writes to the file of its version, so its writes survive until
 * the project's file changes, remain in the volume afterward, and return with a rollback.
 *
 * <p>A container could replace a file in the volume with a symbolic link to a file of the host. The
 * engine therefore mounts a hard link next to the data directory, which no container can reach.
 *
 * @param data the volume's data directory
 */
public record FileVersions(Path data) {
  private static final String LINKS = "skep-files";
  private static final String STAGING = "new";

  /** The suffix of the file that records the mode and owner that the project has requested. */
  private static final String ATTRIBUTES = ".attributes";

  /** The length of a version's name. 64 bits make a collision within one volume negligible. */
  private static final int HASH_DIGITS = 16;

  /**
   * Adds a version unless the volume has it. A change to only its mode or owner keeps the writes.
   *
   * @return the path that the container must mount
   */
  public Path deploy(FileArchive.Entry file, IdMapping ids) throws IOException {
    Bytes content = Objects.requireNonNull(file.content());
    String name = nameOf(content.toArray());
    Path version = data.resolve(name);
    Path links = Files.createDirectories(data.resolveSibling(LINKS));
    Path staging = links.resolve(STAGING);
    Files.deleteIfExists(staging);
    if (Files.exists(version, LinkOption.NOFOLLOW_LINKS)) {
      Files.createLink(staging, version);
    } else {
      AtomicFile.write(staging, content.toArray());
      setAttributes(staging, file, ids);
      Files.createLink(version, staging);
      AtomicFile.syncDirectory(data);
    }
    if (!Files.isRegularFile(staging, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(name + " in the volume is not a regular file; remove it on the node");
    }
    Path link = links.resolve(name);
    Files.move(staging, link, StandardCopyOption.ATOMIC_MOVE);
    // If both names refer to one file, rename(2) keeps both.
    Files.deleteIfExists(staging);
    updateAttributes(link, file, ids);
    return link;
  }

  /** Keeps a container's own chmod or chown until the project requests other values. */
  private static void updateAttributes(Path link, FileArchive.Entry file, IdMapping ids)
      throws IOException {
    Path record = attributesOf(link);
    String requested = "%o %s %s".formatted(file.mode(), file.uid(), file.gid());
    if (Files.exists(record)) {
      if (Files.readString(record).equals(requested)) {
        return;
      }
      setAttributes(link, file, ids);
    }
    AtomicFile.write(record, requested.getBytes(StandardCharsets.UTF_8));
  }

  private static void setAttributes(Path path, FileArchive.Entry file, IdMapping ids)
      throws IOException {
    ids.setOwner(path, file.uid(), file.gid());
    Files.setAttribute(path, "unix:mode", file.mode());
  }

  /** Returns the paths that {@link #deploy} has returned on this node, for the remaining files. */
  public List<Path> deployed() throws IOException {
    try (Stream<Path> links = Files.list(data.resolveSibling(LINKS))) {
      return links.filter(link -> Files.exists(attributesOf(link))).sorted().toList();
    }
  }

  /**
   * Deletes the versions to which no container has written.
   *
   * @param mounted the paths that containers mount or are about to mount, which are kept
   */
  public void deleteUnchanged(Set<String> mounted) throws IOException {
    for (Path link : deployed()) {
      Path version = data.resolve(link.getFileName());
      if (!mounted.contains(link.toString()) && isUnchanged(link)) {
        if (Files.isRegularFile(version, LinkOption.NOFOLLOW_LINKS)
            && Files.isSameFile(version, link)) {
          Files.delete(version);
        }
        Files.delete(link);
        Files.delete(attributesOf(link));
      }
    }
  }

  private static boolean isUnchanged(Path link) throws IOException {
    return Files.size(link) <= FileArchive.MAX_BYTES
        && link.endsWith(nameOf(Files.readAllBytes(link)));
  }

  private static Path attributesOf(Path link) {
    return link.resolveSibling(link.getFileName() + ATTRIBUTES);
  }

  private static String nameOf(byte[] content) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(content);
      return HexFormat.of().formatHex(hash).substring(0, HASH_DIGITS);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
