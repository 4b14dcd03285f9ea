package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Provides access to both real files and content that is written inline in a manifest. Inline
 * content is assigned a synthetic path, so later stages deal only with files.
 */
public final class InlineFiles implements ReferencedFiles {
  /**
   * Maximum total number of bytes to read from files for one stack. Repeated reads count each time,
   * because many services can reference the same large file.
   */
  private static final long MAX_BYTES = 128L * 1024 * 1024;

  private final ReferencedFiles files;
  private long bytesRead = 0;
  private final Map<String, InlineContent> inline = new HashMap<>();

  /**
   * The content that a secret or config declares inline.
   *
   * @param key the key that declares it, either {@code content} or {@code environment}
   * @param value the value of that key
   * @param bytes the content, or empty if the environment variable is not set
   */
  record InlineContent(String key, Scalar value, Optional<Bytes> bytes) {}

  /**
   * Creates an instance that falls back to the given files for paths that have no inline content.
   */
  public InlineFiles(ReferencedFiles files) {
    this.files = files;
  }

  /** Adds inline content. Unavailable content becomes an error only if a service needs it. */
  void put(String path, InlineContent content) {
    inline.put(path, content);
  }

  /** Returns the reason why the inline content at a path is unavailable, if it is. */
  Optional<String> missing(String path) {
    return Optional.ofNullable(inline.get(path))
        .filter(content -> content.bytes().isEmpty())
        .map(content -> "variable " + content.value().text() + " is not set");
  }

  /**
   * Returns the error that prevents reading the inline content or file at a path, or empty if it is
   * readable.
   */
  Optional<String> findReadError(String path) {
    if (missing(path).isPresent()) {
      return missing(path);
    }
    try {
      read("the file", path, 1);
      return Optional.empty();
    } catch (InvalidValueException e) {
      return Optional.of(e.problem());
    }
  }

  /** Restores the original inline declarations in a normalized file, for display. */
  public Mapping restoreInlineContent(Mapping file) {
    return file.mapValues("secrets", (_, secret) -> payload(secret))
        .mapValues("configs", (_, config) -> payload(config));
  }

  /**
   * Restores the inline declarations in a normalized file without revealing any content. Inline
   * text becomes empty. A variable that is not set keeps its synthetic path, because its name may
   * be a value that was interpolated by mistake.
   */
  public Mapping restoreInlineSources(Mapping file) {
    return file.mapValues("secrets", (_, secret) -> source(secret))
        .mapValues("configs", (_, config) -> source(config));
  }

  private Mapping source(Mapping payload) {
    return missing(payload.text("file")).isPresent()
        ? payload
        : payload(payload).mapValue("content", _ -> Tree.of(""));
  }

  private Mapping payload(Mapping payload) {
    InlineContent original = inline.get(payload.text("file"));
    return original == null
        ? payload
        : payload.without("file").with(original.key(), original.value());
  }

  @Override
  public void declareContent(String path) {
    files.declareContent(path);
  }

  @Override
  public String realPath(String path) {
    return files.realPath(path);
  }

  @Override
  public boolean isFile(String path) {
    return files.isFile(path);
  }

  @Override
  public Environment envFile(String key, Supplier<Environment> parser) {
    return files.envFile(key, parser);
  }

  @Override
  public Bytes archive(String path, String project) throws IOException {
    return files.archive(path, project);
  }

  @Override
  public Bytes read(String path, int maxBytes) throws IOException {
    Bytes content =
        Optional.ofNullable(inline.get(path)).flatMap(InlineContent::bytes).orElse(null);
    if (content == null) {
      Bytes bytes = files.read(path, maxBytes);
      bytesRead += bytes.length();
      if (bytesRead > MAX_BYTES) {
        throw new IOException(
            "the files that services reference exceed "
                + MAX_BYTES
                + " bytes in total; a file counts once for each service that references it");
      }
      return bytes;
    }
    return content.length() <= maxBytes
        ? content
        : Bytes.of(Arrays.copyOf(content.toArray(), maxBytes));
  }
}
