package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Makes the proxies answer the requests for a host with status 503. It is not part of any spec, so
 * it lasts until a user resumes the host, even if the routes are replaced or removed.
 *
 * @param meta the metadata, whose name is the host. It has a stack's label if all routes of the
 *     host belonged to that stack.
 * @param allow the IP addresses and CIDR ranges of the clients that still reach the tasks
 */
@Withers
@SinceLevel(2)
public record RouteSuspension(Metadata meta, List<String> allow)
    implements Resource, RouteSuspensionBuilder.With {
  public RouteSuspension {
    allow = Immutable.list(allow);
  }

  /** Returns the exact or wildcard host. */
  public String host() {
    return meta.name();
  }

  /** Returns the state and the command that ends it, for users. */
  public String describe() {
    return "host %s has been suspended since %s%s; to end that, run 'skep route resume %s'"
        .formatted(
            host(),
            meta.createdAt().truncatedTo(ChronoUnit.SECONDS),
            allow.isEmpty() ? "" : ", except for " + String.join(", ", allow),
            host());
  }
}
