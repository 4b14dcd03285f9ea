package dev.skep.manifests.docker;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/**
 * The Linux capabilities to add to and drop from the default set, using the kernel's {@code CAP_}
 * names.
 *
 * @param add the capabilities to add, sorted
 * @param drop the capabilities to drop, sorted and excluding any that are also added
 */
public record Capabilities(List<String> add, List<String> drop) {
  private static final String ALL = "ALL";
  private static final String PREFIX = "CAP_";

  /**
   * Normalizes capability names, which are case-insensitive and may omit the {@code CAP_} prefix.
   * {@code ALL} replaces all other names in its list. A capability that appears in both lists is
   * added.
   */
  public static Capabilities of(List<String> add, List<String> drop) {
    Collection<String> added = effective(add);
    Collection<String> dropped = effective(drop);
    dropped.removeAll(added);
    return new Capabilities(List.copyOf(added), List.copyOf(dropped));
  }

  private static Collection<String> effective(List<String> names) {
    TreeSet<String> result = new TreeSet<>();
    for (String name : names) {
      String upper = name.strip().toUpperCase(Locale.ROOT);
      result.add(upper.equals(ALL) || upper.startsWith(PREFIX) ? upper : PREFIX + upper);
    }
    return result.contains(ALL) ? new TreeSet<>(List.of(ALL)) : result;
  }
}
