package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.Map;

/**
 * The API representation of an identity provider.
 *
 * @param spec the {@code spec} of the provider's manifest
 * @param createdAt the commit time of the provider's creation
 * @param sessions the number of valid sessions
 * @param login the arguments with which {@code skep login} finds and verifies the managers
 * @param problem why sessions cannot be renewed, or empty
 */
public record IdentityProviderView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    Instant createdAt,
    long sessions,
    String login,
    String problem) {
  public IdentityProviderView {
    labels = WireDefaults.map(labels);
    problem = Immutable.string(problem);
  }
}
