package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.text.ListFields;
import java.time.Instant;
import picocli.CommandLine.Option;

/** The output options that all list commands share. */
public final class ListOutput {
  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: table, wide, name, or json or yaml with all fields")
  private Listing.Format format = Listing.Format.table;

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display IDs")
  private boolean quiet;

  @Option(
      names = "--format",
      paramLabel = "TEMPLATE",
      converter = FormatTemplate.Converter.class,
      description = {
        "Format output as Docker does, using a Go template such as '{{.ID}}: {{.Name}}'. Prefix it"
            + " with 'table ' for columns, or use 'json' for the template's fields, one object per"
            + " line"
      })
  private FormatTemplate template = FormatTemplate.NONE;

  /** Returns the value of {@code --output}. */
  public Listing.Format format() {
    return format;
  }

  /** Switches to the wide, untruncated table, like Docker's {@code --no-trunc}. */
  void disableTruncation() {
    if (format == Listing.Format.table) {
      format = Listing.Format.wide;
    }
  }

  /** Returns whether the output consists only of names or IDs. */
  public boolean listsOnlyNames() {
    return !template.isSpecified() && (quiet || format == Listing.Format.name);
  }

  /**
   * Renders a list in the selected format.
   *
   * @throws CliException if the options conflict, or the template does not fit the objects
   */
  public String render(Listing<?> listing, Tree items, Instant now) {
    if (!template.isSpecified()) {
      return quiet ? listing.renderIds(items) : listing.render(items, format, now);
    }
    if (format != Listing.Format.table && format != Listing.Format.wide) {
      throw CliException.usage("--format and -o " + format + " cannot be used together");
    }
    return template.renderList(
        listing.fields(items, format == Listing.Format.wide, now),
        field -> ListFields.title(listing.kind(), field));
  }
}
