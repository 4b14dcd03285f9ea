package dev.skep.cli.command;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.list.ManifestExporter;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep get}, which lists objects of any kind in any output format. */
@Command(
    name = "get",
    description = "List objects of a kind, or export them as manifests with -o yaml")
final class GetCommand extends ListCommand {
  @Parameters(
      index = "0",
      paramLabel = "KIND",
      description =
          "Kind of object: cluster, node, network, secret, config, policy, notification, gitsource, backup, ingress, stack,"
              + " set, service, task, route or all")
  private String kind = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NAME",
      description = "Name, ID or unique ID prefix (default: all objects)")
  private String name = "";

  @Override
  public Integer call() {
    boolean yaml = format == Listing.Format.yaml;
    List<Listing<?>> kinds =
        yaml && kind.equals("all") ? Listing.MANIFEST_KINDS : List.of(listing());
    Listing<?> first = kinds.getFirst();
    if (yaml && Listing.MANIFEST_KINDS.contains(first)) {
      ManifestExporter manifests = new ManifestExporter(this::read);
      if (kinds.size() > 1 || (name.isEmpty() && !first.isSingleton())) {
        kinds.forEach(manifests::addAll);
      } else {
        manifests.add(first, name);
      }
      print(manifests.toString());
    } else if (name.isEmpty() && !first.isSingleton()) {
      print(first, read(first.path()));
    } else if (first.equals(Listing.ROUTES)) {
      printObject(first, route());
    } else {
      printObject(first, read(first.path(name)));
    }
    return ok();
  }

  private Tree route() {
    return read(Listing.ROUTES.path()).items().stream()
        .filter(route -> route.at("name").text().equals(name))
        .findFirst()
        .orElseThrow(() -> CliException.failed("no such route: " + name));
  }

  private Listing<?> listing() {
    return Listing.findByName(kind)
        .orElseThrow(() ->
            CliException.usage(
                "unknown kind '"
                    + kind
                    + "': use cluster, node, network, secret, config, policy, notification, gitsource, backup, ingress, stack,"
                    + " set, service, task or route, or 'all' with -o yaml"));
  }

  /** Prints a single object: in full for JSON and YAML, otherwise as a table row. */
  private void printObject(Listing<?> listing, Tree detail) {
    switch (format) {
      case json -> println(JsonWriter.pretty(detail));
      case yaml -> print(YamlWriter.write(detail));
      case table, wide, name -> {
        Tree summary = detail.at(listing.kind());
        print(listing, Tree.of(List.of(summary.isPresent() ? summary : detail)));
      }
    }
  }
}
