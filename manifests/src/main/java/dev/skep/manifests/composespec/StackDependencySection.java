package dev.skep.manifests.composespec;

import dev.skep.api.model.StackDependency;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads and merges the top-level {@code x-skep.depends_on} of a Compose file. */
public final class StackDependencySection {
  private static final String EXTENSION = "x-skep";
  private static final String KEY = "depends_on";
  private static final Pattern SERVICE = Pattern.compile("(/[a-zA-Z0-9._-]{1,255})?");

  private StackDependencySection() {}

  /** Returns the valid items, sorted and without duplicates, and reports the others. */
  public static List<String> read(Mapping file, String stack, Problems problems) {
    Tree declared = file.at(EXTENSION).at(KEY);
    if (!declared.isNull() && !(declared instanceof Sequence)) {
      problems.error(
          declared.position(),
          "the top-level 'depends_on' must be a list of stacks, such as [data] or [data/db]");
    }
    Set<String> items = new TreeSet<>();
    for (Tree item : declared.items()) {
      String other = StackDependency.parse(item.text()).stack();
      if (NameRules.validateObjectName(other).isPresent()
          || !SERVICE.matcher(item.text().substring(other.length())).matches()) {
        problems.error(item.position(), "a dependency must have the form STACK or STACK/SERVICE");
      } else if (other.equals(stack)) {
        problems.error(
            item.position(),
            "a stack cannot depend on itself; to order its services, set 'depends_on' on them");
      } else {
        items.add(item.text());
      }
    }
    if (items.size() > StackDependency.MAX_PER_STACK) {
      problems.error(
          declared.position(),
          "a stack can have at most %d dependencies; name whole stacks instead of their services"
              .formatted(StackDependency.MAX_PER_STACK));
    }
    return List.copyOf(items);
  }

  /** Returns the file without the section. */
  public static Mapping remove(Mapping file) {
    Mapping extension = file.mappingOrEmpty(EXTENSION);
    if (extension.get(KEY).isEmpty()) {
      return file;
    }
    Mapping rest = extension.without(KEY);
    return rest.isPresent() ? file.with(EXTENSION, rest) : file.without(EXTENSION);
  }

  /**
   * Returns a file with the items of an earlier or included file added. Without this, any top-level
   * {@code x-skep} would replace them.
   */
  static Mapping inherit(Mapping earlier, Mapping later) {
    Tree own = later.at(EXTENSION).at(KEY);
    if (!(earlier.at(EXTENSION).at(KEY) instanceof Sequence inherited)
        || !(own.isNull() || own instanceof Sequence)
        || !(later.at(EXTENSION) instanceof Mapping extension)) {
      return later;
    }
    List<Tree> items = Stream.concat(inherited.items().stream(), own.items().stream()).toList();
    return later.with(EXTENSION, extension.with(KEY, new Sequence(inherited.position(), items)));
  }
}
