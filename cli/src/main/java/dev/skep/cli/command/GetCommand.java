package dev.skep.cli.command;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.ApplySet;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.list.ExportScope;
import dev.skep.cli.command.list.KindArgument;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.list.ManifestExporter;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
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
      description = "Kind of object: ${COMPLETION-CANDIDATES}, event, or all with -o yaml")
  private String kind = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NAME",
      description = "Name, ID or unique ID prefix (default: all objects)")
  private String name = "";

  @Option(
      names = "--set",
      paramLabel = "NAME",
      description = "With 'all', export only this apply set; 'default' includes what no set owns")
  private String set = "";

  private final Map<String, Tree> responses = new HashMap<>();
  private final ManifestExporter exporter =
      new ManifestExporter(path -> responses.computeIfAbsent(path, this::read));

  @Override
  public Integer call() {
    boolean yaml = format() == Listing.Format.yaml;
    if (kind.equals("all")) {
      if (!yaml || !name.isEmpty()) {
        throw CliException.usage(
            "'all' requires -o yaml and takes no name; run 'skep get all -o yaml'");
      }
      exportCluster();
      return ok();
    }
    if (!set.isEmpty()) {
      throw CliException.usage("--set requires 'all'; run 'skep get all -o yaml --set NAME'");
    }
    if (kind.equals("events") || kind.equals("event")) {
      printEvents();
      return ok();
    }
    Listing<?> listing = new KindArgument.Listable().parse(kind);
    String query = listing.equals(Listing.VOLUMES) && !listsOnlyNames() ? "?size=true" : "";
    boolean single = !name.isEmpty() || listing.isSingleton();
    if (yaml && listing.manifestKind().isPresent()) {
      ManifestKind exported = listing.manifestKind().orElseThrow();
      print(single ? exporter.export(exported, name) : exporter.exportAll(List.of(exported)));
      if (exported == ManifestKind.STACK) {
        (single ? List.of(name) : exporter.stacks(ExportScope.ALL)).forEach(this::warnAboutDrift);
      }
    } else if (!single) {
      print(listing, read(listing.path() + query));
    } else {
      printObject(
          listing, listing.hasObjectPath() ? read(listing.path(name) + query) : find(listing));
    }
    return ok();
  }

  private void printEvents() {
    if (listsOnlyNames()) {
      throw CliException.usage("events have no names; use -o json instead");
    }
    List<Tree> events = EventsCommand.history(daemon(), name);
    switch (format()) {
      case json -> println(JsonWriter.pretty(Tree.of(events)));
      case yaml -> print(YamlWriter.write(Tree.of(events)));
      case table, wide, name ->
          events.forEach(event -> WatchCommand.print(this, WatchCommand.Format.text, event));
    }
  }

  private void exportCluster() {
    List<ApplySetView> sets = RecordMapper.readAll(read(Listing.SETS.path()), ApplySetView.class);
    Set<String> names = new LinkedHashSet<>(List.of(ApplySet.DEFAULT_NAME));
    sets.forEach(it -> names.add(it.name()));
    if (!set.isEmpty() && !names.contains(set)) {
      throw CliException.failed("no such set: " + set + "; to list the sets, run 'skep get sets'");
    }
    ExportScope scope = set.isEmpty() ? ExportScope.ALL : new ExportScope(set, sets);
    print(exporter.exportAll(List.of(ManifestKind.values()), scope));
    if (set.isEmpty() && names.size() > 1) {
      warnAboutSets(names);
    }
    exporter.stacks(scope).forEach(this::warnAboutDrift);
    List<String> omitted = exporter.servicesWithoutManifest();
    if (!omitted.isEmpty()) {
      invocation()
          .printNotice(
              "warning: the export omits these services, which no manifest declares: "
                  + String.join(", ", omitted)
                  + "; to include them, deploy them with 'skep apply'");
    }
  }

  private void warnAboutSets(Set<String> names) {
    invocation()
        .printNotice(
            "warning: the export combines several apply sets, but an apply uses only one; to keep"
                + " each object in its set, export and apply the sets separately:");
    for (String each : names) {
      invocation()
          .printNotice(
              ("  skep get all -o yaml --set %1$s > export-%1$s.yml"
                      + " && skep apply --set %1$s -f export-%1$s.yml")
                  .formatted(each));
    }
  }

  private void warnAboutDrift(String stack) {
    List<String> changes = exporter.omittedChanges(stack);
    if (!changes.isEmpty()) {
      invocation()
          .printNotice(
              ("warning: stack %s is exported as it was last applied, without the later changes to"
                      + " %s; applying the export reverts those changes, even if they were a rollback. To see the values, run 'skep diff -f' on the export")
                  .formatted(stack, String.join(", ", changes)));
    }
  }

  private Tree find(Listing<?> listing) {
    return read(listing.path()).items().stream()
        .filter(item -> listing.nameOf(item).equals(name))
        .findFirst()
        .orElseThrow(() -> CliException.failed("no such " + listing.kind() + ": " + name));
  }

  /** Prints a single object: in full for JSON and YAML, otherwise as a table row. */
  private void printObject(Listing<?> listing, Tree detail) {
    switch (format()) {
      case json -> println(JsonWriter.pretty(detail));
      case yaml -> print(YamlWriter.write(detail));
      case table, wide, name -> print(listing, Tree.of(List.of(listing.summary(detail))));
    }
  }
}
