package dev.skep.agent.files;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Writes the files of a {@link FileArchive} to a private directory on the host. */
final class ArchiveFiles {
  private static final HexFormat PERCENT_ENCODING = HexFormat.of().withPrefix("%");
  private static final int DIRECTORY_MODE = 0755;

  private ArchiveFiles() {}

  /** Creates the archive's root, which is a file or a directory, at a path that does not exist. */
  static void extract(FileArchive archive, Path root, IdMapping ids) throws IOException {
    for (FileArchive.Entry entry : archive.entries()) {
      Path path = resolve(root, entry.path());
      if (entry.content() == null) {
        Files.createDirectory(path);
      } else {
        Files.write(path, entry.content().toArray(), StandardOpenOption.CREATE_NEW);
      }
    }
    for (FileArchive.Entry entry : archive.entries().reversed()) {
      Path path = resolve(root, entry.path());
      ids.setOwner(path, entry.uid(), entry.gid());
      Files.setAttribute(path, "unix:mode", entry.mode());
    }
  }

  /**
   * Creates the mount point of a nested mount unless it exists. The engine cannot create it in a
   * read-only mount.
   *
   * @param relative the normalized path of the mount point below the root
   */
  static void createMountPoint(Path root, String relative, boolean isDirectory) throws IOException {
    String current = "";
    for (String name : List.of(relative.split("/"))) {
      current = FileArchive.child(current, name);
      Path path = resolve(root, current);
      boolean missing = !Files.exists(path);
      if (missing && (isDirectory || !current.equals(relative))) {
        Files.setAttribute(Files.createDirectory(path), "unix:mode", DIRECTORY_MODE);
      } else if (missing) {
        Files.createFile(path);
      }
    }
  }

  /** Uses a URI, because a daemon without a UTF-8 locale cannot convert every name to a path. */
  private static Path resolve(Path root, String relative) {
    if (relative.isEmpty()) {
      return root;
    }
    List<String> parts = new ArrayList<>(List.of(root.toUri().toString().replaceAll("/$", "")));
    for (String name : List.of(relative.split("/"))) {
      parts.add(PERCENT_ENCODING.formatHex(name.getBytes(StandardCharsets.UTF_8)));
    }
    return Path.of(URI.create(String.join("/", parts)));
  }
}
