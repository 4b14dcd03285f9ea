package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class for commands that list objects. */
public abstract class ListCommand extends ClientCommand {
  @Mixin private ListOutput output = new ListOutput();

  @Option(
      names = "--stale",
      description = "Read this manager's local state, even if it cannot reach the other managers")
  private boolean stale;

  /** Returns the value of {@code --output}. */
  protected Listing.Format format() {
    return output.format();
  }

  /**
   * Appends the query parameter that requests up-to-date state to an API path, unless {@code
   * --stale} is set.
   */
  protected String withFreshness(String path) {
    return stale ? path : path + (path.contains("?") ? "&" : "?") + "fresh=true";
  }

  /** Fetches an API path. The state is up to date unless {@code --stale} is set. */
  protected Tree read(String path) {
    return withStaleHint(() -> daemon().get(withFreshness(path)));
  }

  /** Runs a request, and suggests {@code --stale} if it fails because there is no quorum. */
  protected Tree withStaleHint(Supplier<Tree> request) {
    try {
      return request.get();
    } catch (DaemonException e) {
      if (stale || !e.hasCode(ErrorResponse.NO_QUORUM)) {
        throw e;
      }
      String hint = "To show the last state known to this manager, add --stale.";
      throw e.withMessage(e.getMessage() + "\n" + hint);
    }
  }

  /** Switches to the wide, untruncated table, like Docker's {@code --no-trunc}. */
  protected void disableTruncation() {
    output.disableTruncation();
  }

  /** Returns whether the output consists only of names or IDs. */
  protected boolean listsOnlyNames() {
    return output.listsOnlyNames();
  }

  /** Lists the objects at a path that match the filter. */
  protected int list(Listing<?> listing, String path, Predicate<Tree> filter) {
    print(listing, Tree.of(read(path).items().stream().filter(filter).toList()));
    return ok();
  }

  protected void print(Listing<?> listing, Tree items) {
    print(output.render(listing, items, now()));
  }
}
