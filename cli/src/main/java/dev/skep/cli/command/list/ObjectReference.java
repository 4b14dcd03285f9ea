package dev.skep.cli.command.list;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An object that the user named without a separate {@code KIND} argument.
 *
 * @param name the name, ID or ID prefix as the user wrote it
 */
public record ObjectReference(Listing<?> listing, String name) {
  /** The kinds among which a name without a kind is looked up. */
  private static final List<Listing<?>> DEFAULT_KINDS =
      List.of(Listing.STACKS, Listing.SERVICES, Listing.NODES, Listing.TASKS);

  /**
   * Resolves {@code KIND/NAME} or {@code NAME}. A complete name takes precedence over an ID prefix.
   *
   * @param kinds the kinds that the command accepts
   * @param read fetches an API path
   * @throws CliException if no object or several objects match
   */
  public static ObjectReference resolve(
      String word, KindArgument kinds, Function<String, Tree> read) {
    int slash = word.indexOf('/');
    if (word.isEmpty() || word.endsWith("/")) {
      throw CliException.usage("specify an object as NAME, KIND NAME or KIND/NAME");
    } else if (slash >= 0) {
      return new ObjectReference(kinds.parse(word.substring(0, slash)), word.substring(slash + 1));
    }
    List<Listing<?>> searched = DEFAULT_KINDS.stream().filter(kinds::accepts).toList();
    List<ObjectReference> byName = new ArrayList<>();
    List<ObjectReference> byId = new ArrayList<>();
    List<DaemonException> ambiguous = new ArrayList<>();
    for (Listing<?> listing : searched) {
      try {
        Tree object = listing.summary(read.apply(listing.path(word)));
        (listing.nameOf(object).equals(word) ? byName : byId)
            .add(new ObjectReference(listing, word));
      } catch (DaemonException e) {
        // A short name can be an ambiguous ID prefix of another kind.
        if (e.hasCode(ErrorResponse.AMBIGUOUS)) {
          ambiguous.add(e);
        } else if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
          throw e;
        }
      }
    }
    List<ObjectReference> found = byName.isEmpty() ? byId : byName;
    if (byName.isEmpty() && !ambiguous.isEmpty()) {
      throw ambiguous.getFirst();
    } else if (found.isEmpty()) {
      throw notFound(word, searched, kinds, read);
    } else if (found.size() > 1) {
      throw CliException.failed(
          "%s matches several objects; use %s"
              .formatted(
                  word,
                  found.stream()
                      .map(it -> it.listing.kind() + "/" + word)
                      .collect(Collectors.joining(" or "))));
    }
    return found.getFirst();
  }

  private static CliException notFound(
      String word, List<Listing<?>> searched, KindArgument kinds, Function<String, Tree> read) {
    List<String> known = new ArrayList<>();
    kinds.forEach(known::add);
    Stream.of(Listing.STACKS, Listing.SERVICES, Listing.NODES)
        .forEach(it -> read.apply(it.path()).items().forEach(item -> known.add(it.nameOf(item))));
    List<String> names = searched.stream().map(Listing::kind).toList();
    String suggestion = SpellingSuggester.nameSuggestion(word, known);
    return CliException.failed(
        "no such %s or %s: %s%s"
            .formatted(
                String.join(", ", names.subList(0, names.size() - 1)),
                names.getLast(),
                word,
                suggestion.isEmpty()
                    ? "; for another kind, write KIND NAME with one of " + String.join(", ", kinds)
                    : suggestion));
  }
}
