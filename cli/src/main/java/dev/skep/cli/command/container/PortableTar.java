package dev.skep.cli.command.container;

import dev.skep.cli.platform.PrivateFiles;
import dev.skep.manifests.input.ClientPaths;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

/**
 * Replaces the features of GNU tar on macOS and Windows. Their {@code tar} adds Apple metadata
 * files, or cannot rename entries and makes every file world-writable.
 */
final class PortableTar {
  /**
   * The mode of files from Windows, which has no executable bit. {@code docker cp} also uses it.
   */
  private static final int WINDOWS_MODE = 0755;

  private PortableTar() {}

  /** Works like {@link TarProcess#pack}, with a temporary file for the archive. */
  static void pack(Path file, String entryName, TarProcess.ArchiveConsumer reader)
      throws IOException {
    Path root = file.toAbsolutePath().normalize();
    List<Path> paths;
    try (Stream<Path> tree = Files.walk(root)) {
      paths = tree.toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    Path archive =
        PrivateFiles.createTempFile(Path.of(System.getProperty("java.io.tmpdir")), "skep-", ".tar");
    archive.toFile().deleteOnExit();
    try (var tar =
        new TarArchiveOutputStream(
            new BufferedOutputStream(Files.newOutputStream(archive)), "UTF-8")) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
      tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
      for (Path path : paths) {
        String suffix = path.equals(root) ? "" : "/" + ClientPaths.toUnix(root.relativize(path));
        add(tar, path, entryName + suffix);
      }
    }
    try (InputStream content = Files.newInputStream(archive)) {
      reader.read(content);
    }
  }

  private static void add(TarArchiveOutputStream tar, Path path, String name) throws IOException {
    var file = Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    TarArchiveEntry entry;
    if (file.isSymbolicLink()) {
      entry = new TarArchiveEntry(name, TarConstants.LF_SYMLINK);
      entry.setLinkName(ClientPaths.toUnix(Files.readSymbolicLink(path)));
    } else if (file.isDirectory()) {
      entry = new TarArchiveEntry(name + "/");
    } else if (Files.isRegularFile(path)) {
      entry = new TarArchiveEntry(name);
      entry.setSize(file.size());
    } else {
      throw new IOException(path + " is not a regular file, directory or symbolic link");
    }
    entry.setMode(
        PrivateFiles.isPosix(path)
            ? (int) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS)
            : WINDOWS_MODE);
    entry.setModTime(file.lastModifiedTime());
    tar.putArchiveEntry(entry);
    if (entry.getSize() > 0) {
      Files.copy(path, tar);
    }
    tar.closeArchiveEntry();
  }
}
