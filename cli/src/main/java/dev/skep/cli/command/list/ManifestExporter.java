package dev.skep.cli.command.list;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.ProxyService;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.StackView;
import dev.skep.cli.client.DaemonException;
import dev.skep.manifests.kinds.DocumentWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Exports objects as manifests that can be applied again. Each manifest has the {@code spec} of the
 * object's view, so it contains only the desired state, and only what the client may read. Secret
 * contents are never exported; applying a secret without content keeps its current content.
 *
 * @param fetch fetches the resource at an API path
 */
public record ManifestExporter(Function<String, Tree> fetch) {
  /** Returns the manifest of the object with the given name or ID. */
  public String export(ManifestKind kind, String ref) {
    Listing<?> listing = Listing.of(kind);
    Tree detail = fetch.apply(listing.path(ref));
    Tree object = listing.summary(detail);
    String owner = object.at("stack").text();
    String note =
        owner.isEmpty()
            ? ""
            : "# This object belongs to stack "
                + owner
                + " and is defined in that stack's manifest.\n";
    // If the user identified a node by ID, keep the ID, because the hostname may be ambiguous.
    String name = listing.nameOf(object);
    boolean byId = kind == ManifestKind.NODE && !name.equals(ref);
    Tree spec = object.at("spec").isNull() ? detail.at("spec") : object.at("spec");
    return note + document(kind, byId ? object.at("id").text() : name, object.at("labels"), spec);
  }

  /** Returns the manifests of all objects of some kinds, except those that belong to a stack. */
  public String exportAll(List<ManifestKind> kinds) {
    return exportAll(kinds, ExportScope.ALL);
  }

  /** Like {@link #exportAll(List)}, but returns only the objects and fields in a scope. */
  public String exportAll(List<ManifestKind> kinds, ExportScope scope) {
    return kinds.stream()
        .flatMap(kind -> documents(kind, scope))
        .collect(Collectors.joining(DocumentWriter.SEPARATOR));
  }

  /** Returns the names of the stacks in a scope that have a manifest. */
  public List<String> stacks(ExportScope scope) {
    return fetch.apply(Listing.STACKS.path()).items().stream()
        .filter(stack -> stack.at("id").isPresent())
        .map(Listing.STACKS::nameOf)
        .filter(name -> scope.includes(ManifestKind.STACK, name))
        .toList();
  }

  /**
   * Returns the changes to a stack's services that its export omits, one item for each service,
   * such as {@code shop_web (deploy.replicas)}.
   */
  public List<String> omittedChanges(String stack) {
    Tree drift = fetch.apply(Listing.STACKS.path(stack)).at("drift");
    return RecordMapper.readAll(drift, StackView.Drift.class).stream()
        .map(it ->
            "%s (%s)"
                .formatted(
                    it.service(),
                    it.fields().isEmpty() ? "removed" : String.join(", ", it.fields())))
        .toList();
  }

  /**
   * Returns the names of the services that an export omits because no stack's manifest declares
   * them. The proxy is not included, because skep creates it.
   */
  public List<String> servicesWithoutManifest() {
    Set<String> stacks = Set.copyOf(stacks(ExportScope.ALL));
    return fetch.apply(Listing.SERVICES.path()).items().stream()
        .filter(service -> !stacks.contains(service.at("stack").text()) || !isDeclared(service))
        .map(Listing.SERVICES::nameOf)
        .filter(name -> !ProxyService.isProxy(name))
        .toList();
  }

  private boolean isDeclared(Tree service) {
    String stack = service.at("stack").text();
    Tree spec = fetch.apply(Listing.STACKS.path(stack)).at("spec");
    // The export already says so if the client may not read the manifest.
    return spec.isNull()
        || Stream.of("services", "jobs")
            .flatMap(section -> spec.at(section).fields().keySet().stream())
            .anyMatch(key -> service.at("name").text().equals(stack + "_" + key));
  }

  private Stream<String> documents(ManifestKind kind, ExportScope scope) {
    Listing<?> listing = Listing.of(kind);
    List<Tree> objects =
        kind.isSingleton() ? List.of(fetch.apply(listing.path(""))) : list(listing);
    Map<String, Long> occurrences =
        objects.stream().collect(Collectors.groupingBy(listing::nameOf, Collectors.counting()));
    return objects.stream()
        // A singleton without an ID does not exist. Exporting its defaults would pin them.
        .filter(object -> object.at("id").isPresent() && !object.at("stack").isPresent())
        .filter(object -> scope.includes(kind, listing.nameOf(object)))
        .map(object -> {
          String name = listing.nameOf(object);
          // Lists omit the specs that can be large.
          Tree source = object.at("spec").isNull() ? fetch.apply(listing.path(name)) : object;
          // Several nodes can have the same hostname.
          String ref = occurrences.getOrDefault(name, 0L) > 1 ? object.at("id").text() : name;
          Tree spec = source.at("spec");
          if (!ExportScope.isOwnedByField(kind) || spec.isNull()) {
            return document(kind, ref, object.at("labels"), spec);
          }
          return document(
              kind,
              ref,
              select(object.at("labels"), key -> scope.includes(kind, name, "labels." + key)),
              select(spec, key -> scope.includes(kind, name, key)));
        });
  }

  /**
   * A manager of an earlier version lacks the endpoints of newer kinds, and has no such objects.
   */
  private List<Tree> list(Listing<?> listing) {
    try {
      return fetch.apply(listing.path()).items();
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return List.of();
      }
      throw e;
    }
  }

  private static Tree select(Tree mapping, Predicate<String> keys) {
    Map<String, Tree> fields = new LinkedHashMap<>(mapping.fields());
    fields.keySet().removeIf(keys.negate());
    return Tree.of(fields);
  }

  private static String document(ManifestKind kind, String name, Tree labels, Tree spec) {
    String note =
        spec.isNull() ? "# The spec is omitted because you are not allowed to read it.\n" : "";
    return note + DocumentWriter.write(kind, Tree.of(name), labels, spec.fields());
  }
}
