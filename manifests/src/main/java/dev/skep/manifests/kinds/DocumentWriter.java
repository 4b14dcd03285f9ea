package dev.skep.manifests.kinds;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.yaml.YamlWriter;
import dev.skep.schemas.Schemas;
import java.util.LinkedHashMap;
import java.util.Map;

/** Writes native skep documents as YAML. */
public final class DocumentWriter {
  /** The separator between two documents in a file. */
  public static final String SEPARATOR = "---\n";

  private DocumentWriter() {}

  /**
   * Returns the YAML text of a document.
   *
   * @param labels the labels; omitted from the output if there are none
   * @param spec the fields of the spec; omitted from the output if empty
   */
  public static String write(ManifestKind kind, Tree name, Tree labels, Map<String, Tree> spec) {
    Map<String, Tree> metadata = new LinkedHashMap<>();
    metadata.put("name", name);
    if (labels.isPresent()) {
      metadata.put("labels", labels);
    }
    Map<String, Tree> document = new LinkedHashMap<>();
    document.put("metadata", Tree.of(metadata));
    if (!spec.isEmpty()) {
      document.put("spec", Tree.of(spec));
    }
    return "apiVersion: "
        + Schemas.API_VERSION
        + "\nkind: "
        + kind.documentName()
        + "\n"
        + YamlWriter.write(Tree.of(document));
  }
}
