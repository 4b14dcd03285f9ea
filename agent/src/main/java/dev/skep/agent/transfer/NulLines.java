package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads lines that end with a NUL byte. Each byte becomes one character. */
final class NulLines implements Closeable {
  /** Also limits a line, far above the longest path that rsync accepts. */
  private static final int BUFFER_BYTES = 64 * 1024;

  private final InputStream input;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int start;
  private int end;

  NulLines(InputStream input) {
    this.input = input;
  }

  NulLines(Path file) throws IOException {
    this(Files.newInputStream(file));
  }

  /** Creates or replaces a file for {@link #write}. */
  static OutputStream create(Path file) throws IOException {
    return new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES);
  }

  /** Returns all lines of a file whose size is bounded. */
  static List<String> readAll(Path file) throws IOException {
    List<String> all = new ArrayList<>();
    try (NulLines lines = new NulLines(file)) {
      for (String line = lines.next(); line != null; line = lines.next()) {
        all.add(line);
      }
    }
    return all;
  }

  static void write(OutputStream output, String line) throws IOException {
    output.write(line.getBytes(ISO_8859_1));
    output.write(0);
  }

  /** Returns the next complete line, or null at the end. */
  @Nullable String next() throws IOException {
    for (int index = start; ; index++) {
      if (index == end) {
        System.arraycopy(buffer, start, buffer, 0, end - start);
        end -= start;
        index = end;
        start = 0;
        if (end == buffer.length) {
          throw new ProtocolException("the list of files has a path that is too long");
        }
        int length = input.read(buffer, end, buffer.length - end);
        if (length < 0) {
          return null;
        }
        end += length;
      }
      if (buffer[index] == 0) {
        String line = new String(buffer, start, index - start, ISO_8859_1);
        start = index + 1;
        return line;
      }
    }
  }

  @Override
  public void close() throws IOException {
    input.close();
  }
}
