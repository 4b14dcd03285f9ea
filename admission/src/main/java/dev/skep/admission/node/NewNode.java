package dev.skep.admission.node;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import java.util.Optional;

/**
 * A host that is joining the cluster.
 *
 * @param id the node ID from its certificate
 * @param role the requested role
 * @param availability the initial availability
 * @param description the description sent with the join request; its hostname becomes the node's
 *     name
 * @param manager the addresses that the node uses as a manager, or would use after a promotion;
 *     empty if unknown
 */
public record NewNode(
    Id id,
    Node.Role role,
    Node.Availability availability,
    Node.Description description,
    Optional<Node.Manager> manager) {}
