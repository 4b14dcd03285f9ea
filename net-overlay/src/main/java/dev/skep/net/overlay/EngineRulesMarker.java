package dev.skep.net.overlay;

import dev.skep.api.model.NodeNetworkStatus.Condition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that records that the Docker Engine has had firewall rules since the host booted. After
 * {@code nft flush ruleset}, nothing else distinguishes an engine that lost its rules from one that
 * does not manage the firewall. Not thread-safe.
 */
final class EngineRulesMarker {
  private static final Logger LOG = LoggerFactory.getLogger(EngineRulesMarker.class);

  private final Path file;

  /** Whether the engine has had rules, although the file could not be written. */
  private boolean unsaved;

  /**
   * @param file a path on a tmpfs
   */
  EngineRulesMarker(Path file) {
    this.file = file;
  }

  /** Records the state of the firewall, and returns a condition if the engine's rules are lost. */
  Optional<Condition> check(HostFirewall firewall) {
    // 'iptables -F' leaves the engine's chains, which shows that it had rules.
    if (firewall.hasEngineRules() || firewall.engineChains().contains("DOCKER")) {
      create();
    }
    if (firewall.hasEngineRules() || !(unsaved || Files.exists(file))) {
      return Optional.empty();
    }
    return Optional.of(
        new Condition(
            Condition.Type.FIREWALL_BROKEN,
            "the Docker Engine's firewall rules were deleted, which breaks its own networks and"
                + " host-mode ports, and can prevent new networks; restart the engine to restore"
                + " them, or delete %s if the engine no longer manages the firewall"
                    .formatted(file)));
  }

  private void create() {
    if (unsaved || Files.exists(file)) {
      return;
    }
    try {
      Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
      Files.write(file, new byte[0]);
    } catch (IOException e) {
      unsaved = true;
      LOG.warn("cannot create {}: {}", file, e.toString());
    }
  }
}
