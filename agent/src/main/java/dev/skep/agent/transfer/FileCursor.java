package dev.skep.agent.transfer;

import java.io.Closeable;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a list of files that is sorted by path. */
final class FileCursor implements Closeable {
  private final NulLines lines;
  private @Nullable ListedFile next;
  private String previous = "";

  FileCursor(Path list) throws IOException {
    this.lines = new NulLines(list);
  }

  /** Returns the next file without consuming it, or null at the end. */
  @Nullable ListedFile peek() throws IOException {
    while (next == null) {
      String line = lines.next();
      if (line == null) {
        return null;
      }
      ListedFile file = ListedFile.parse(line);
      int order = file.path().compareTo(previous);
      if (order < 0) {
        throw new ProtocolException("the list of files is not sorted at " + file.name());
      } else if (order > 0) {
        // A directory that changes while it is read can return a name twice.
        next = file;
        previous = file.path();
      }
    }
    return next;
  }

  /** Returns and consumes the next file, or returns null at the end. */
  @Nullable ListedFile take() throws IOException {
    ListedFile file = peek();
    next = null;
    return file;
  }

  /** Consumes and returns the next file if it precedes a path, and otherwise returns null. */
  @Nullable ListedFile takeBefore(String path) throws IOException {
    ListedFile file = peek();
    return file != null && file.path().compareTo(path) < 0 ? take() : null;
  }

  /** Consumes the files up to a path, and returns the file with that path or null. */
  @Nullable ListedFile seek(String path) throws IOException {
    while (takeBefore(path) != null) {
      // Skips the file.
    }
    ListedFile file = peek();
    return file != null && file.path().equals(path) ? take() : null;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
