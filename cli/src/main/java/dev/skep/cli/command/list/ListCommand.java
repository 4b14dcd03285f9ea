package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.text.ListFields;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** Base class for commands that list objects. */
public abstract class ListCommand extends ClientCommand {
  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: table, wide, json, yaml or name")
  protected Listing.Format format = Listing.Format.table;

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display IDs")
  private boolean quiet;

  @Option(
      names = "--stale",
      description = "Read this manager's local state, even if it cannot reach the other managers")
  private boolean stale;

  @Option(
      names = "--format",
      paramLabel = "TEMPLATE",
      converter = FormatTemplate.Converter.class,
      description = {
        "Format output using a Go template, such as '{{.ID}}: {{.Name}}'. Prefix it with 'table '"
            + " for columns, or use 'json' for one JSON object per line"
      })
  private FormatTemplate template = FormatTemplate.NONE;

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
    if (format == Listing.Format.table) {
      format = Listing.Format.wide;
    }
  }

  /** Returns whether the output consists only of names or IDs. */
  protected boolean listsOnlyNames() {
    return !template.isSpecified() && (quiet || format == Listing.Format.name);
  }

  /** Lists the objects at a path that match the filter. */
  protected int list(Listing<?> listing, String path, Predicate<Tree> filter) {
    print(listing, Tree.of(read(path).items().stream().filter(filter).toList()));
    return ok();
  }

  protected void print(Listing<?> listing, Tree items) {
    if (template.isSpecified()) {
      if (format != Listing.Format.table && format != Listing.Format.wide) {
        throw CliException.usage("--format and -o " + format + " cannot be used together");
      }
      boolean noTrunc = format == Listing.Format.wide;
      print(
          template.renderList(
              listing.fields(items, noTrunc, now()),
              field -> ListFields.title(listing.kind(), field)));
    } else {
      print(quiet ? listing.renderIds(items) : listing.render(items, format, now()));
    }
  }
}
