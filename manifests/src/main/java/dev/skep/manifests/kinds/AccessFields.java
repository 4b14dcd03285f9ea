package dev.skep.manifests.kinds;

import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.QuotaSyntax;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Reads the keys {@code role}, {@code stacks}, {@code grants}, {@code domains} and {@code quota}.
 */
final class AccessFields {
  private AccessFields() {}

  static Access read(Fields spec, String defaultRole) {
    String role = spec.text("role", defaultRole);
    try {
      Access access =
          new Access(
              Access.Role.parse(role),
              spec.texts("stacks"),
              spec.texts("grants").stream().map(Access.Grant::parse).collect(Collectors.toSet()),
              spec.texts("domains"),
              quota(spec));
      Optional<String> quotaProblem = access.findQuotaProblem();
      if (quotaProblem.isPresent()) {
        spec.reject("quota", quotaProblem.get());
        return access;
      }
      access
          .findDomainProblem()
          .ifPresentOrElse(
              problem -> spec.reject("domains", problem),
              () -> access.findProblem().ifPresent(problem -> spec.reject("stacks", problem)));
      return access;
    } catch (IllegalArgumentException e) {
      spec.reject("grants", String.valueOf(e.getMessage()));
      return Access.NONE;
    }
  }

  private static Quota quota(Fields spec) {
    try {
      return QuotaSyntax.parse(spec.pairs("quota"));
    } catch (InvalidValueException e) {
      spec.reject("quota", String.valueOf(e.getMessage()));
      return Quota.DEFAULT;
    }
  }
}
