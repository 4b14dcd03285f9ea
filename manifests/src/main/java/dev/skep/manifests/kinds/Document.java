package dev.skep.manifests.kinds;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.Map;

/**
 * A native skep document that matches the schema of its kind.
 *
 * @param kind the kind of the document
 * @param file the file that contains the document
 * @param fields the content of the document
 * @param context the variables and files that the document can reference
 */
record Document(ManifestKind kind, ManifestFile file, Fields fields, FileContext context) {
  String name() {
    return metadata().text("name");
  }

  /** Returns the source position of the document's name. */
  Position namePosition() {
    return metadata().at("name");
  }

  /** Reports an error at the position of the document's name. */
  void reject(String problem) {
    metadata().reject("name", problem);
  }

  Map<String, String> labels() {
    return metadata().pairs("labels");
  }

  Fields metadata() {
    return fields.within("metadata");
  }

  Fields spec() {
    return fields.within("spec");
  }

  Mapping tree() {
    return fields.mapping();
  }

  Problems problems() {
    return fields.problems();
  }
}
