package dev.skep.cli.command.list;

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
    return found
        .filter(this::accepts)
        .orElseThrow(() ->
            CliException.usage(
                "%s kind '%s': use one of %s"
                    .formatted(
                        found.isEmpty() ? "unknown" : "unsupported",
                        name,
                        String.join(", ", this))));
  }

  /** All kinds. */
  public static final class Listable extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return true;
    }
  }

  /** The kinds whose objects can be fetched individually. */
  public static final class Describable extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return !listing.equals(Listing.ROUTES);
    }
  }

  /** The kinds that have a health condition. */
  public static final class WithHealth extends KindArgument {
    @Override
    boolean accepts(Listing<?> listing) {
      return listing.hasHealth();
    }
  }
}
