package dev.skep.cli.command.service;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Base class for commands that list services and support filters. */
public abstract class ServiceListCommand extends ListCommand {
  @Option(
      names = {"-f", "--filter"},
      paramLabel = "KEY=VALUE",
      description = "Filter by id, name, label or mode (can be repeated)")
  private List<String> filters = new ArrayList<>();

  /** Lists the services at an API path that match the filters. */
  protected int list(String path) {
    ListFilters filter = Filters.parse(filters, "id", "name", "label", "mode");
    return list(
        Listing.SERVICES,
        path,
        service ->
            filter.matchesPrefix("id", service.at("id").text())
                && filter.matchesPrefix("name", service.at("name").text())
                && filter.matchesExactly("mode", service.at("mode").text())
                && filter.matchesLabels("label", service.at("labels").stringMap()));
  }
}
