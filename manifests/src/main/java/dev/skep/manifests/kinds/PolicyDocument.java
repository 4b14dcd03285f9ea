package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.model.Policy.Enforcement;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.validate.PolicyKeys;
import java.util.Locale;

/**
 * Reads Policy documents. The cluster validates a policy's JSON Schema later, when the policy is
 * applied.
 */
final class PolicyDocument {
  /**
   * Maximum length of a policy's JSON Schema in characters. The limit is ample for a rule about one
   * service and keeps evaluation cheap, since the whole schema is read for each service.
   */
  private static final int MAX_SCHEMA_LENGTH = 64 * 1024;

  private PolicyDocument() {}

  static DesiredPolicy read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    Fields spec = document.spec();
    if (JsonWriter.compact(spec.mapping().at("schema")).length() > MAX_SCHEMA_LENGTH) {
      spec.reject(
          "schema",
          "'schema' is longer than "
              + MAX_SCHEMA_LENGTH
              + " characters of JSON; split it into several policies");
    }
    PolicyKeys.check(spec.mapping().at("schema"), document.problems());
    return new DesiredPolicy(
        document.name(),
        document.labels(),
        spec.mapping().at("schema"),
        spec.text("message").strip(),
        spec.text("enforce").isEmpty()
            ? Enforcement.REFUSE
            : Enforcement.valueOf(spec.text("enforce").toUpperCase(Locale.ROOT)),
        spec.pairs("appliesTo"));
  }
}
