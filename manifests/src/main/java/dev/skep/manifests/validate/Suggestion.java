package dev.skep.manifests.validate;

import dev.skep.api.engine.SpellingSuggester;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/** Builds the hints that are appended to error messages about unknown keys and names. */
public final class Suggestion {
  /** Maps keys from other Compose versions and tools to advice on what to use in a stack file. */
  private static final Map<String, String> MIGRATION_HINTS =
      Map.ofEntries(
          Map.entry("mem_limit", "use deploy.resources.limits.memory"),
          Map.entry("memswap_limit", "stacks do not support this limit; remove it"),
          Map.entry("mem_reservation", "use deploy.resources.reservations.memory"),
          Map.entry("cpus", "use deploy.resources.limits.cpus"),
          Map.entry("cpu_shares", "use deploy.resources.reservations.cpus"),
          Map.entry("cpu_quota", "use deploy.resources.limits.cpus"),
          Map.entry("cpuset", "stacks cannot pin tasks to specific CPUs; use deploy.resources"),
          Map.entry("pids_limit", "use deploy.resources.limits.pids"),
          Map.entry("scale", "use deploy.replicas"),
          Map.entry("extends", "use a YAML anchor with '<<', or multiple files"),
          Map.entry("volumes_from", "list the volumes under 'volumes' in both services"),
          Map.entry("volume_driver", "set the driver in the top-level 'volumes' section"),
          Map.entry("profiles", "stacks do not support profiles; use multiple files"),
          Map.entry("platform", "use deploy.placement.constraints with node.platform.arch"),
          Map.entry("pull_policy", "stacks do not support pull policies; remove it"),
          Map.entry("include", "specify multiple files instead"),
          Map.entry("name", "specify the stack name when you apply the file"));

  private Suggestion() {}

  /** Returns a hint to append to "unknown key 'x'", or an empty string if there is none. */
  static String forKey(String key, Collection<String> known) {
    if (known.contains("triggers") && (key.equals("deploy") || key.equals("restart"))) {
      return "; a job has 'placement', 'resources' and 'retries' under 'x-skep'";
    }
    return SpellingSuggester.findClosest(key, known)
        .map(closest -> "; did you mean '" + closest + "'?")
        .or(() -> Optional.ofNullable(MIGRATION_HINTS.get(key)).map(hint -> "; " + hint))
        .orElse("");
  }

  /** Returns a hint if the key starts with a space character that YAML does not treat as one. */
  static Optional<String> forLeadingSpace(String key) {
    return !key.isEmpty() && key.charAt(0) > '~' && Character.isSpaceChar(key.charAt(0))
        ? Optional.of(
            "; the key starts with a non-ASCII space, possibly copied from a web page; replace it"
                + " with a regular space")
        : Optional.empty();
  }
}
