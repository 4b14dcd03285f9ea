package dev.skep.cli.command.list;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.cli.command.base.CliException;
import java.util.Iterator;
import java.util.Optional;

/**
 * The values of a command's {@code KIND} argument. Use a subclass as the argument's {@code
 * completionCandidates}, so that the help text, shell completion and errors list the same kinds.
 */
public abstract class KindArgument implements Iterable<String> {
  private KindArgument() {}

  /** Returns whether the command accepts a kind. */
  abstract boolean accepts(Listing<?> listing);

  /** Returns the singular names of the accepted kinds. */
  @Override
  public Iterator<String> iterator() {
    return Listing.all().filter(this::accepts).map(Listing::kind).iterator();
  }

  /**
   * Returns the listing for a singular or plural kind name.
   *
   * @throws CliException if the command does not accept the kind
   */
  public Listing<?> parse(String name) {
    Optional<Listing<?>> found = Listing.findByName(name);
    if (found.isPresent() && accepts(found.get())) {
      return found.get();
    }
    String hint =
        switch (name) {
          case "event", "events" -> "; did you mean 'skep events'?";
          case "context", "contexts" -> "; did you mean 'skep context ls'?";
          default ->
              found.isPresent()
                  ? "; did you mean 'skep get " + name + "'?"
                  : SpellingSuggester.suggestion(
                      name, Listing.all().filter(this::accepts).map(Listing::kind).toList());
        };
    throw CliException.usage(
        "%s kind '%s': use one of %s%s"
            .formatted(
                found.isEmpty() ? "unknown" : "unsupported", name, String.join(", ", this), hint));
  }

  /** Returns whether a word is the singular or plural name of any kind. */
  public static boolean isKind(String word) {
    return Listing.findByName(word).isPresent();
  }

  /** All kinds. */
  public static final class Listable extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return true;
    }
  }

  /** The kinds that {@code skep describe} can show. */
  public static final class Describable extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return listing.hasObjectPath();
    }
  }

  /** The kinds that have a health condition. The condition of a volume is that of its standby. */
  public static final class WithHealth extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return listing.hasHealth() || listing.equals(Listing.VOLUMES);
    }
  }
}
