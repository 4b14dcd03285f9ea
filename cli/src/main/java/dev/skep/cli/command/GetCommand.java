package dev.skep.cli.command;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.list.KindArgument;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.list.ManifestExporter;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
      completionCandidates = KindArgument.Listable.class,
      description = "Kind of object: ${COMPLETION-CANDIDATES}, or all with -o yaml")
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
    if (kind.equals("all")) {
      if (!yaml || !name.isEmpty()) {
        throw CliException.usage(
            "'all' requires -o yaml and takes no name; run 'skep get all -o yaml'");
      }
      exportCluster();
      return ok();
    }
    Listing<?> listing = new KindArgument.Listable().parse(kind);
    boolean single = !name.isEmpty() || listing.isSingleton();
    if (yaml && listing.manifestKind().isPresent()) {
      ManifestKind exported = listing.manifestKind().orElseThrow();
      ManifestExporter exporter = new ManifestExporter(this::read);
      print(single ? exporter.export(exported, name) : exporter.exportAll(List.of(exported)));
    } else if (!single) {
      print(listing, read(listing.path()));
    } else {
      printObject(listing, listing.equals(Listing.ROUTES) ? route() : read(listing.path(name)));
    }
    return ok();
  }

  private void exportCluster() {
    Map<String, Tree> responses = new HashMap<>();
    ManifestExporter exporter =
        new ManifestExporter(path -> responses.computeIfAbsent(path, this::read));
    print(exporter.exportAll(List.of(ManifestKind.values())));
    List<String> omitted = exporter.servicesWithoutManifest();
    if (!omitted.isEmpty()) {
      invocation()
          .printNotice(
              "warning: the export omits these services, which no manifest declares: "
                  + String.join(", ", omitted)
                  + "; to include them, deploy them with 'skep apply'");
    }
  }

  private Tree route() {
    return read(Listing.ROUTES.path()).items().stream()
        .filter(route -> route.at("name").text().equals(name))
        .findFirst()
        .orElseThrow(() -> CliException.failed("no such route: " + name));
  }

  /** Prints a single object: in full for JSON and YAML, otherwise as a table row. */
  private void printObject(Listing<?> listing, Tree detail) {
    switch (format) {
      case json -> println(JsonWriter.pretty(detail));
      case yaml -> print(YamlWriter.write(detail));
      case table, wide, name -> print(listing, Tree.of(List.of(listing.summary(detail))));
    }
  }
}
