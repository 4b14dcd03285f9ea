package dev.skep.agent.transfer;

import dev.skep.net.netlink.FileHandle;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the files of a list below a directory. It resolves one component at a time, and follows no
 * symbolic link. Paths are those of {@link ListedFile}.
 */
final class FileTree implements AutoCloseable {
  private final FileHandle root;

  /** The last result of {@link #parent}, which neighbors in a sorted list share. */
  private @Nullable FileHandle directory;

  private String directoryPath = "";

  FileTree(Path root) {
    this.root = FileHandle.of(root);
  }

  static String parentOf(String path) {
    return path.substring(0, path.lastIndexOf('/'));
  }

  static String nameOf(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** Returns a new handle for a file, or null if it does not exist. */
  @Nullable FileHandle find(String path) {
    if (path.equals(ListedFile.ROOT)) {
      return root.find(".");
    }
    FileHandle parent = parent(path);
    return parent == null ? null : parent.find(nameOf(path));
  }

  /**
   * Returns the directory of a file below the root, or null if it does not exist. The handle
   * belongs to the tree, and is valid until the next call.
   */
  @Nullable FileHandle parent(String path) {
    String wanted = parentOf(path);
    if (directory == null || !wanted.equals(directoryPath)) {
      reset();
      directoryPath = wanted;
      for (String name : ("." + wanted.substring(ListedFile.ROOT.length())).split("/", -1)) {
        try (FileHandle previous = directory) {
          directory = null;
          directory = (previous == null ? root : previous).find(name);
        }
        if (directory == null) {
          break;
        }
      }
    }
    return directory;
  }

  /**
   * Renames an existing regular file, in two steps. Returns false without a change if the new path
   * exists or has no directory.
   */
  boolean rename(String from, String to) {
    try (FileHandle existing = find(to);
        FileHandle destination = find(parentOf(to))) {
      if (existing != null || destination == null || !destination.status().isDirectory()) {
        return false;
      }
      FileHandle origin = Objects.requireNonNull(parent(from));
      destination.link(nameOf(to), origin, nameOf(from));
      origin.unlink(nameOf(from));
      return true;
    }
  }

  /** Forgets the last directory, which may have been replaced. */
  void reset() {
    if (directory != null) {
      directory.close();
      directory = null;
    }
  }

  @Override
  public void close() {
    reset();
    root.close();
  }
}
