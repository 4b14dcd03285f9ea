package dev.skep.api.intent;

import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Node.Role;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node as declared in a manifest. A manifest can only configure existing nodes. Nodes are added
 * and removed by joining and leaving the cluster.
 *
 * @param name the node's ID or hostname
 * @param labels the labels that the manifest owns; other labels are left unchanged
 * @param availability the desired availability, or null to leave it unchanged
 * @param role the desired role, or null to leave it unchanged
 * @param dedicated the dedication that the manifest owns, or empty if it sets none
 */
public record DesiredNode(
    String name,
    Map<String, String> labels,
    @Nullable Availability availability,
    @Nullable Role role,
    String dedicated)
    implements DesiredObject {
  public DesiredNode {
    labels = Map.copyOf(labels);
  }

  /** Creates a node whose manifest sets no dedication. */
  public DesiredNode(
      String name,
      Map<String, String> labels,
      @Nullable Availability availability,
      @Nullable Role role) {
    this(name, labels, availability, role, "");
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.NODE;
  }
}
