package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.text.DockerFormat;
import dev.skep.manifests.kinds.DocumentWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Exports objects as manifests that can be applied again. A manifest contains only the desired
 * state, not the observed state. Secret contents are never exported; applying a secret without
 * content keeps its current content.
 */
public final class ManifestExporter {
  private static final String INDENT = "  ";

  private final Function<String, Tree> fetch;
  private final List<String> documents = new ArrayList<>();

  /**
   * Creates an exporter.
   *
   * @param fetch fetches the resource at an API path
   */
  public ManifestExporter(Function<String, Tree> fetch) {
    this.fetch = fetch;
  }

  /** Returns all documents, joined by YAML document separators. */
  @Override
  public String toString() {
    return String.join(DocumentWriter.SEPARATOR, documents);
  }

  /** Adds the object with the given name or ID. */
  public void add(Listing<?> listing, String name) {
    Tree detail = fetch.apply(listing.path(name));
    Tree object = detail.at(listing.kind()).isPresent() ? detail.at(listing.kind()) : detail;
    String owner = object.at("stack").text();
    String note =
        owner.isEmpty()
            ? ""
            : "# This object belongs to stack "
                + owner
                + " and is defined in that stack's manifest.\n";
    // If the user identified a node by ID, keep the ID, because the hostname may be ambiguous.
    String hostname = object.at("hostname").text();
    documents.add(
        note
            + document(
                listing, object, detail, name.equals(hostname) ? Set.of() : Set.of(hostname)));
  }

  /** Adds all objects of a kind, except those that belong to a stack. */
  public void addAll(Listing<?> listing) {
    List<Tree> objects =
        listing.isSingleton()
            ? List.of(fetch.apply(listing.path("")))
            : fetch.apply(listing.path()).items().stream()
                .filter(object -> object.at("stack").text().isEmpty())
                .toList();
    Set<String> duplicateHostnames = duplicateHostnames(objects);
    for (Tree object : objects) {
      if (listing.equals(Listing.INGRESS) && object.at("id").text().isEmpty()) {
        // The cluster has no Ingress. Exporting the defaults would pin the proxy's image.
        continue;
      }
      boolean listHasDetails = !listing.equals(Listing.CONFIGS) && !listing.equals(Listing.STACKS);
      Tree detail = listHasDetails ? object : fetch.apply(listing.path(object.at("name").text()));
      documents.add(document(listing, object, detail, duplicateHostnames));
    }
  }

  /** Returns the hostnames that several nodes share. Such nodes are exported by ID. */
  private static Set<String> duplicateHostnames(List<Tree> objects) {
    Set<String> seen = new HashSet<>();
    Set<String> duplicateHostnames = new HashSet<>();
    for (Tree object : objects) {
      String name = object.at("hostname").text();
      if (!seen.add(name)) {
        duplicateHostnames.add(name);
      }
    }
    return duplicateHostnames;
  }

  private static String document(
      Listing<?> listing, Tree object, Tree detail, Set<String> ambiguous) {
    Tree name = object.at("name");
    if (listing.equals(Listing.STACKS)) {
      return stack(name, detail.at("manifest").text());
    }
    if (listing.equals(Listing.NODES)) {
      name = object.at(ambiguous.contains(object.at("hostname").text()) ? "id" : "hostname");
    }
    return DocumentWriter.write(
        listing.equals(Listing.GIT_SOURCES) ? "GitSource" : DockerFormat.capitalize(listing.kind()),
        name,
        object.at("labels"),
        spec(listing.kind(), object, detail));
  }

  private static Map<String, Tree> spec(String kind, Tree object, Tree detail) {
    return switch (kind) {
      case "cluster" -> clusterSpec(object);
      case "node" -> pick(object, "availability", "role");
      case "network" -> networkSpec(object);
      case "secret" -> Map.of();
      case "config" -> content(detail.at("content").text());
      case "policy" -> policySpec(object);
      case "notification" -> notificationSpec(object);
      case "gitsource", "backup", "ingress" -> object.at("spec").fields();
      default -> throw new IllegalArgumentException("cannot export a manifest for kind " + kind);
    };
  }

  private static Map<String, Tree> pick(Tree object, String... fields) {
    Map<String, Tree> picked = new LinkedHashMap<>();
    for (String field : fields) {
      picked.put(field, object.at(field));
    }
    return picked;
  }

  private static Map<String, Tree> clusterSpec(Tree cluster) {
    return pick(
        cluster,
        "heartbeatPeriod",
        "missedHeartbeats",
        "taskHistoryLimit",
        "addressPools",
        "subnetSize",
        "certificateExpiry",
        "encryptNetworks",
        "autoRebalance");
  }

  /** Returns the spec of a network, omitting default values. */
  private static Map<String, Tree> networkSpec(Tree network) {
    Map<String, Tree> spec = pick(network, "driver");
    for (String flag : List.of("attachable", "internal", "ipv6")) {
      if (network.at(flag).isTrue()) {
        spec.put(flag, network.at(flag));
      }
    }
    for (String field : List.of("options", "subnets")) {
      if (network.at(field).isPresent()) {
        spec.put(field, network.at(field));
      }
    }
    return spec;
  }

  private static Map<String, Tree> policySpec(Tree policy) {
    return policy.at("appliesTo").isPresent()
        ? pick(policy, "message", "enforce", "appliesTo", "schema")
        : pick(policy, "message", "enforce", "schema");
  }

  private static Map<String, Tree> notificationSpec(Tree notification) {
    Map<String, Tree> spec =
        pick(
            notification,
            "url",
            "kinds",
            "names",
            "reasons",
            "headers",
            "signingKey",
            "ca",
            "body");
    spec.values()
        .removeIf(value -> !value.isPresent() || value.text().isEmpty() && value instanceof Scalar);
    return spec;
  }

  /** Returns the content as text if it is printable UTF-8, and as Base64 otherwise. */
  private static Map<String, Tree> content(String base64) {
    byte[] bytes = Base64.getDecoder().decode(base64);
    // Invalid UTF-8 is decoded to U+FFFD, which is not a plain character.
    String text = new String(bytes, StandardCharsets.UTF_8);
    return text.chars().allMatch(ManifestExporter::isPlain)
        ? Map.of("content", Tree.of(text))
        : Map.of("base64", Tree.of(base64));
  }

  private static boolean isPlain(int character) {
    return character == '\t'
        || character == '\n'
        || character >= ' ' && character <= '~'
        || character >= '\u00A0' && character <= '\uD7FF';
  }

  private static String stack(Tree name, String manifest) {
    StringBuilder out =
        new StringBuilder(DocumentWriter.write("Stack", name, Scalar.NULL_VALUE, Map.of()))
            .append("spec:\n");
    manifest.lines().forEach(line -> out.append(line.isEmpty() ? "" : INDENT + line).append('\n'));
    return out.toString();
  }
}
