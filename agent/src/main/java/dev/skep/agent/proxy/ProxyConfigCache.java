package dev.skep.agent.proxy;

import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.api.wire.codec.SessionCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@linkplain ProxyConfig#persistent persistent} configuration and its keys in one file,
 * which only root can read. Not thread-safe.
 */
final class ProxyConfigCache {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyConfigCache.class);

  private final Path file;

  /** The configuration in the file. It names its certificates by their digests. */
  private Optional<ProxyConfig> saved = Optional.empty();

  /** Creates a cache whose file is in an existing directory. */
  ProxyConfigCache(Path file) {
    this.file = file;
  }

  boolean exists() {
    return Files.exists(file);
  }

  /** Returns the configuration with all certificates, or empty if there is no readable one. */
  Optional<ProxyUpdate> load() {
    try {
      AtomicFile.deleteTemporary(file);
      if (exists() && SessionCodec.decode(Files.readAllBytes(file)) instanceof ProxyUpdate update) {
        saved = Optional.of(update.config());
        return Optional.of(update);
      }
    } catch (IOException | IllegalArgumentException e) {
      // The message of a decoding error can quote the content.
      LOG.warn(
          "ignoring unreadable proxy configuration {}; the managers will resend it: {}",
          file,
          e instanceof IOException ? e.toString() : "the file is corrupt");
    }
    return Optional.empty();
  }

  /**
   * Writes or deletes the file. It is left unchanged while the desired state is unknown.
   *
   * @return what failed, or empty
   */
  Optional<String> update(DesiredProxy desired) {
    try {
      if (desired.tasks().filter(Set::isEmpty).isPresent()
          || desired.config().filter(config -> !config.persistent()).isPresent()) {
        delete();
      } else if (desired.config().isPresent() && !desired.config().equals(saved)) {
        save(desired);
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "cannot update %s for 'persistConfig'; check the disk: %s".formatted(file, e));
    }
  }

  private void save(DesiredProxy desired) throws IOException {
    List<Payload> certificates =
        desired.certificates().entrySet().stream()
            .map(pem -> new Payload(pem.getKey(), pem.getValue()))
            .toList();
    try {
      AtomicFile.write(
          file, SessionCodec.encode(new ProxyUpdate(desired.config().orElseThrow(), certificates)));
      saved = desired.config();
    } catch (IOException e) {
      // The previous configuration could expose a route that has since been restricted.
      delete();
      throw e;
    }
  }

  private void delete() throws IOException {
    saved = Optional.empty();
    if (Files.deleteIfExists(file)) {
      AtomicFile.syncParent(file);
    }
    AtomicFile.deleteTemporary(file);
  }
}
