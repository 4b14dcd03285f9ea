package dev.skep.manifests.docker;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.RouteKeys;
import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Builds the create requests for a stack's secrets or configs, and the references that mount them
 * as files in containers.
 */
record PayloadBodies(
    Namespace namespace,
    String kind,
    String title,
    String idPrefix,
    Fields declared,
    ReferencedFiles files,
    Set<String> used) {
  /** Swarm's default file mode, 0444 (world-readable). */
  private static final long DEFAULT_MODE = 292;

  private static final String ROOT = "0";

  /**
   * Maximum number of bytes to read from a file. This is larger than any secret or config that a
   * manager accepts.
   */
  private static final int MAX_BYTES = 1_024_001;

  static PayloadBodies secrets(Namespace namespace, Fields declared, ReferencedFiles files) {
    return new PayloadBodies(
        namespace, "secret", "Secret", "SEC-", declared, files, new HashSet<>());
  }

  static PayloadBodies configs(Namespace namespace, Fields declared, ReferencedFiles files) {
    return new PayloadBodies(
        namespace, "config", "Config", "CFG-", declared, files, new HashSet<>());
  }

  /** Returns a placeholder for the secret or config ID, which a manager assigns later. */
  String placeholderId(String name) {
    return idPrefix + name;
  }

  /**
   * Returns the name that a secret or config has in the cluster. If the file does not declare it,
   * reports an error and returns empty.
   */
  Optional<String> nameOf(Fields reference, String key) {
    String source = reference.text(key);
    if (declared.inner(source).isEmpty()) {
      reference.reject(
          key, UndeclaredNameErrors.payload(kind, source, declared.mapping().entries().keySet()));
      return Optional.empty();
    }
    return Optional.of(namespace.nameOf(source, declared.within(source)));
  }

  /**
   * Returns a service's file references together with the given additional references, sorted by
   * name.
   */
  List<Mapping> references(Fields service, List<Mapping> others) {
    List<Mapping> references = new ArrayList<>();
    Map<String, Position> targets = new HashMap<>();
    for (Fields reference : service.mappings(kind + "s")) {
      Optional<String> name = nameOf(reference, "source");
      if (name.isPresent()) {
        used.add(reference.text("source"));
        references.add(reference(reference, name.get(), targets));
      }
    }
    references.addAll(others);
    references.sort(Comparator.comparing(body -> body.text(title + "Name")));
    return references;
  }

  /** Records the secrets or configs of a service's routes, which the tasks need not mount. */
  void addRouteReferences(Fields service) {
    for (Fields route : service.within("x-skep").mappings("routes")) {
      for (String key : RouteKeys.referringTo(kind)) {
        if (route.mapping().get(key).isPresent() && nameOf(route, key).isPresent()) {
          used.add(route.text(key));
        }
      }
    }
  }

  private Mapping reference(Fields reference, String name, Map<String, Position> targets) {
    String key = reference.text("target").isEmpty() ? "source" : "target";
    String target = reference.text(key);
    Position previous = targets.putIfAbsent(target, reference.at(key));
    if (previous != null) {
      reference.reject(
          key,
          "duplicate %s target '%s'; it is already used on line %s"
              .formatted(kind, target, previous.line()));
    }
    Mapping fileTarget =
        BodyBuilder.at(reference.position())
            .setText("Name", target)
            .setText("UID", orElse(reference.text("uid"), ROOT))
            .setText("GID", orElse(reference.text("gid"), ROOT))
            .setNumber("Mode", reference, "mode", DEFAULT_MODE)
            .build();
    return referenceTo(reference, name).set("File", fileTarget).build();
  }

  /** Starts building a reference to the secret or config with the given name. */
  BodyBuilder referenceTo(Fields reference, String name) {
    return BodyBuilder.at(reference.position())
        .setText(title + "ID", placeholderId(name))
        .setText(title + "Name", name);
  }

  private static String orElse(String text, String defaultValue) {
    return text.isEmpty() ? defaultValue : text;
  }

  /**
   * Returns all secrets or configs that the stack creates, plus the external ones that services
   * use.
   */
  List<DeclaredResource> required() {
    List<DeclaredResource> required = new ArrayList<>();
    for (String key : new TreeSet<>(declared.mapping().entries().keySet())) {
      Fields payload = declared.within(key);
      String name = namespace.nameOf(key, payload);
      if (!payload.isSet("external")) {
        required.add(new DeclaredResource(name, payload, Optional.of(body(key, name, payload))));
      } else if (used.contains(key)) {
        required.add(new DeclaredResource(name, payload, Optional.empty()));
      }
    }
    return required;
  }

  private Mapping body(String key, String name, Fields payload) {
    String driver = payload.text("driver");
    BodyBuilder body =
        BodyBuilder.at(payload.position())
            .setText("Name", name)
            .setStringMap("Labels", namespace.withNamespaceLabel(payload.pairs("labels")));
    if (driver.isEmpty()) {
      body.text("Data", Base64.getEncoder().encodeToString(content(key, payload).toArray()));
    } else {
      body.set(
          "Driver",
          BodyBuilder.at(payload.at("driver"))
              .text("Name", driver)
              .stringMap("Options", payload.pairs("driver_opts")));
    }
    String template = payload.text("template_driver");
    if (!template.isEmpty()) {
      body.set("Templating", BodyBuilder.at(payload.at("template_driver")).text("Name", template));
    }
    return body.build();
  }

  private Bytes content(String key, Fields payload) {
    String path = payload.text("file");
    if (path.isEmpty()) {
      payload
          .problems()
          .error(
              declared.mapping().entry(key).orElseThrow().key(),
              ("%s '%s' has no content; specify a 'file', or set 'external: true' if it already"
                      + " exists")
                  .formatted(kind, key));
      return Bytes.EMPTY;
    }
    try {
      return files.read("the file", path, MAX_BYTES);
    } catch (InvalidValueException e) {
      payload.reject("file", e.problem());
      return Bytes.EMPTY;
    }
  }
}
