package dev.skep.manifests.input;

import dev.skep.api.Bytes;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads referenced files from a file system with the permissions of this process. */
record DiskFiles(FileSystem files) implements ReferencedFiles {
  /** The mode on a file system without Unix permissions, where any file can be a script. */
  private static final int DEFAULT_MODE = 0755;

  @Override
  public Bytes read(String path, int maxBytes) throws IOException {
    try {
      Path file = ClientPaths.toLocal(path, files);
      if (Files.isDirectory(file)) {
        throw new IsDirectoryException();
      }
      return read(file, maxBytes);
    } catch (AccessDeniedException e) {
      throw new IOException("permission denied", e);
    } catch (InvalidPathException e) {
      throw new IOException(e.getReason(), e);
    }
  }

  private static Bytes read(Path file, int maxBytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return Bytes.of(in.readNBytes(maxBytes));
    }
  }

  @Override
  public String realPath(String path) {
    return UnixPath.resolveExisting(
        path, prefix -> ClientPaths.toUnix(ClientPaths.toLocal(prefix, files).toRealPath()));
  }

  @Override
  public boolean isFile(String path) {
    try {
      return Files.isRegularFile(ClientPaths.toLocal(path, files));
    } catch (InvalidPathException e) {
      return false;
    }
  }

  @Override
  public Bytes archive(String path, String project) throws IOException {
    try {
      FileArchive archive = new FileArchive();
      Path boundary = ClientPaths.toLocal(project, files).toRealPath();
      add(archive, "", ClientPaths.toLocal(path, files), boundary);
      return archive.encode();
    } catch (AccessDeniedException e) {
      throw new IOException("permission denied for " + e.getFile(), e);
    } catch (InvalidPathException e) {
      throw new IOException(e.getReason(), e);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void add(FileArchive archive, String name, Path file, Path project) throws IOException {
    Path real = resolve(file, project);
    if (Files.isRegularFile(real)) {
      archive.add(entry(name, real, read(real, FileArchive.MAX_BYTES + 1)));
    } else if (Files.isDirectory(real)) {
      archive.add(entry(name, real, null));
      for (Path child : children(real)) {
        try {
          add(archive, FileArchive.child(name, nameOf(child)), child, project);
        } catch (NoSuchFileException e) {
          // The caller would conclude that the whole directory is missing.
          throw new IOException(
              child + " was deleted while it was read; stop the program that writes there", e);
        }
      }
    } else {
      throw new IOException(
          file
              + " is a device, socket or pipe; move it out of the mount, or use an absolute path to"
              + " mount one that is on the node");
    }
  }

  private static Path resolve(Path file, Path project) throws IOException {
    try {
      Path real = file.toRealPath();
      if (!real.startsWith(project)) {
        throw ReferencedFiles.linkLeavesProject(file.toString());
      }
      return real;
    } catch (NoSuchFileException e) {
      throw Files.isSymbolicLink(file) ? ReferencedFiles.brokenLink(file.toString()) : e;
    }
  }

  private static List<Path> children(Path directory) throws IOException {
    try (Stream<Path> children = Files.list(directory)) {
      return children.limit(FileArchive.MAX_ENTRIES).sorted().toList();
    }
  }

  /** A URI preserves a UTF-8 name that the charset of the process's locale cannot represent. */
  private static String nameOf(Path file) {
    return List.of(file.toUri().getPath().split("/")).getLast();
  }

  private FileArchive.Entry entry(String name, Path file, @Nullable Bytes content)
      throws IOException {
    Map<String, Object> unix =
        files.supportedFileAttributeViews().contains("unix")
            ? Files.readAttributes(file, "unix:mode,uid,gid")
            : Map.of();
    return new FileArchive.Entry(
        name,
        (int) unix.getOrDefault("mode", DEFAULT_MODE),
        (int) unix.getOrDefault("uid", 0),
        (int) unix.getOrDefault("gid", 0),
        content);
  }
}
