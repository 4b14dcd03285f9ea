package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Provides access to both real files and content that is written inline in a manifest. Inline
 * content is assigned a synthetic path, so later stages deal only with files, and the stored
 * manifest can reference the content without including it.
 */
public final class InlineFiles implements ReferencedFiles {
  /**
   * Maximum total number of bytes to read from files for one stack. Repeated reads count each time,
   * because many services can reference the same large file.
   */
  private static final long MAX_BYTES = 128L * 1024 * 1024;

  private final ReferencedFiles files;
  private long bytesRead = 0;
  private final Map<String, Bytes> inline = new HashMap<>();
  private final Map<String, String> missing = new HashMap<>();
  private final Map<String, InlineDeclaration> declarations = new HashMap<>();

  /** The key and value with which a secret or config originally declared its inline content. */
  private record InlineDeclaration(String key, Scalar value) {}

  /**
   * Creates an instance that falls back to the given files for paths that have no inline content.
   */
  public InlineFiles(ReferencedFiles files) {
    this.files = files;
  }

  void put(String path, Bytes content) {
    inline.put(path, content);
  }

  /**
   * Records that inline content is unavailable. This becomes an error only if a service needs the
   * content.
   */
  void putMissing(String path, String reason) {
    missing.put(path, reason);
  }

  /**
   * Returns the reason why the inline content at a path is unavailable, or empty if no such reason
   * was recorded.
   */
  Optional<String> missing(String path) {
    return Optional.ofNullable(missing.get(path));
  }

  /**
   * Returns the error that prevents reading the inline content or file at a path, or empty if it is
   * readable.
   */
  Optional<String> findReadError(String path) {
    if (missing.containsKey(path)) {
      return missing(path);
    }
    try {
      read("the file", path, 1);
      return Optional.empty();
    } catch (InvalidValueException e) {
      return Optional.of(e.problem());
    }
  }

  void putDeclaration(String path, String key, Scalar value) {
    declarations.put(path, new InlineDeclaration(key, value));
  }

  /** Restores the original inline declarations in a normalized file, for display. */
  public Mapping restoreInlineContent(Mapping file) {
    return file.mapValues("secrets", (_, secret) -> payload(secret))
        .mapValues("configs", (_, config) -> payload(config));
  }

  private Mapping payload(Mapping payload) {
    InlineDeclaration original =
        payload.get("file").orElse(null) instanceof Scalar path
            ? declarations.get(path.text())
            : null;
    return original == null
        ? payload
        : payload.without("file").with(original.key(), original.value());
  }

  @Override
  public Bytes read(String path, int maxBytes) throws IOException {
    Bytes content = inline.get(path);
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
