package dev.skep.admission.node;

import dev.skep.api.model.Node;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A change to a node's spec.
 *
 * @param role the new role, or empty to keep the current one
 * @param availability the new availability, or empty to keep the current one
 * @param labelsToAdd the labels to add or overwrite
 * @param labelsToRemove the keys of the labels to remove; unknown keys are ignored
 * @param dedicated the new dedication, an empty string to remove it, or empty to keep it
 */
public record NodeUpdate(
    Optional<Node.Role> role,
    Optional<Node.Availability> availability,
    Map<String, String> labelsToAdd,
    List<String> labelsToRemove,
    Optional<String> dedicated) {
  public NodeUpdate {
    labelsToAdd = Map.copyOf(labelsToAdd);
    labelsToRemove = List.copyOf(labelsToRemove);
  }

  /** Creates an update of the settings that Swarm has, which keeps the dedication. */
  public NodeUpdate(
      Optional<Node.Role> role,
      Optional<Node.Availability> availability,
      Map<String, String> labelsToAdd,
      List<String> labelsToRemove) {
    this(role, availability, labelsToAdd, labelsToRemove, Optional.empty());
  }

  /** Returns an update that changes only the availability. */
  public static NodeUpdate availability(Node.Availability desired) {
    return new NodeUpdate(Optional.empty(), Optional.of(desired), Map.of(), List.of());
  }

  /** Returns an update that changes only the role. */
  public static NodeUpdate role(Node.Role desired) {
    return new NodeUpdate(Optional.of(desired), Optional.empty(), Map.of(), List.of());
  }
}
