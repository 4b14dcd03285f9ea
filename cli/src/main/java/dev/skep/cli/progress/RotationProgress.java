package dev.skep.cli.progress;

import dev.skep.api.wire.rest.CaView;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** Describes the progress of a root CA rotation, with the same labels as the Docker CLI. */
public final class RotationProgress {
  /** Maximum number of hostnames in a line. */
  private static final int MAX_NAMES = 10;

  private RotationProgress() {}

  /**
   * Returns whether the rotation has finished and all nodes that are up trust only the new root.
   */
  public static boolean isDone(CaView ca) {
    return !ca.rotationInProgress()
        && ca.trustingReplacedRoot().stream().allMatch(CaView.Member::down);
  }

  /** Returns the lines of the progress report. */
  public static List<String> lines(CaView ca) {
    int certificates = ca.nodes() - ca.lagging().size();
    int roots = ca.rotationInProgress() ? 0 : ca.nodes() - ca.trustingReplacedRoot().size();
    List<String> lines = new ArrayList<>();
    lines.add("desired root digest: sha256:" + digest(ca.desiredCertificate()));
    lines.add("  rotated TLS certificates: %d/%d nodes".formatted(certificates, ca.nodes()));
    lines.add("  rotated CA certificates:  %d/%d nodes".formatted(roots, ca.nodes()));
    lines.addAll(notices(ca));
    return lines;
  }

  /** Returns messages that name the nodes that lag or were excluded. */
  public static List<String> notices(CaView ca) {
    List<String> notices = new ArrayList<>();
    if (!ca.lagging().isEmpty()) {
      notices.add("The root CA rotation is waiting for: " + names(ca.lagging()));
      if (ca.lagging().stream().allMatch(CaView.Member::down)) {
        notices.add(
            "Start or remove these nodes, or run 'skep swarm ca --finish' to exclude them.");
      }
    }
    if (!ca.excluded().isEmpty()) {
      notices.add("These nodes were excluded and must join again: " + names(ca.excluded()));
    }
    return notices;
  }

  private static String names(List<CaView.Member> nodes) {
    String listed =
        nodes.stream()
            .limit(MAX_NAMES)
            .map(node -> node.hostname() + (node.down() ? " (down, ID " + node.id() + ")" : ""))
            .collect(Collectors.joining(", "));
    return nodes.size() > MAX_NAMES
        ? listed + " and " + (nodes.size() - MAX_NAMES) + " more"
        : listed;
  }

  private static String digest(String pem) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(pem.getBytes(StandardCharsets.US_ASCII)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
    }
  }
}
