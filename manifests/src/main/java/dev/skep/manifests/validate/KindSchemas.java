package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.ValueSchema.flag;
import static dev.skep.manifests.validate.ValueSchema.integer;
import static dev.skep.manifests.validate.ValueSchema.mapOf;
import static dev.skep.manifests.validate.ValueSchema.nullable;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.setOf;
import static dev.skep.manifests.validate.ValueSchema.text;
import static dev.skep.manifests.validate.ValueSchema.textOrNumber;

import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.EnumSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import java.util.List;

/** The schemas of native skep documents. */
final class KindSchemas {
  private static final ValueSchema METADATA =
      objectSchema()
          .with(text(), "name")
          .with(mapOf(textOrNumber(Format.ANY)), "labels")
          .requiring("name");

  private static final ValueSchema NAME_ONLY =
      objectSchema().with(text(), "name").requiring("name");

  private static final ValueSchema NODE =
      objectSchema()
          .with(new EnumSchema(List.of("active", "pause", "drain")), "availability")
          .with(new EnumSchema(List.of("worker", "manager")), "role");

  private static final ValueSchema CLUSTER =
      objectSchema()
          .with(text(Format.DURATION), "heartbeatPeriod")
          .with(integer(), "missedHeartbeats", "taskHistoryLimit")
          .with(text(), "addressPool")
          .with(integer(), "subnetSize")
          .with(text(Format.DURATION), "certificateExpiry");

  private static final ValueSchema NETWORK =
      objectSchema()
          .with(text(), "driver")
          .with(flag(), "attachable", "internal", "ipv6")
          .with(ComposeSchema.OPTIONS, "options")
          .with(setOf(text()), "subnets");

  private static final ValueSchema PAYLOAD =
      objectSchema().with(text(), "file", "content", "base64", "environment");

  private static final ValueSchema POLICY =
      objectSchema()
          .with(text(), "message")
          .with(new EnumSchema(List.of("refuse", "warn")), "enforce")
          .with(mapOf(textOrNumber(Format.ANY)), "appliesTo")
          .with(mapOf(new AnySchema()), "schema")
          .requiring("message", "schema");

  private static final ValueSchema NOTIFICATION =
      objectSchema()
          .with(text(), "url", "signingKey", "ca")
          .with(
              setOf(
                  new EnumSchema(
                      List.of(
                          "cluster",
                          "node",
                          "network",
                          "secret",
                          "config",
                          "policy",
                          "notification",
                          "stack",
                          "set",
                          "service",
                          "task"))),
              "kinds")
          .with(setOf(text()), "names", "reasons")
          .with(mapOf(new AnySchema()), "body")
          .with(mapOf(textOrNumber(Format.ANY)), "headers")
          .requiring("url");

  private KindSchemas() {}

  /** Returns the schema of a complete document of the given kind. */
  static ObjectSchema of(NativeKind kind) {
    ObjectSchema document =
        objectSchema()
            .with(new EnumSchema(List.of(NativeKind.API_VERSION)), "apiVersion")
            .with(new EnumSchema(List.of(kind.kindName())), "kind")
            .with(kind == NativeKind.STACK ? NAME_ONLY : METADATA, "metadata")
            .requiring("apiVersion", "kind", "metadata");
    return switch (kind) {
      case CLUSTER -> document.with(nullable(CLUSTER), "spec");
      case NODE -> document.with(nullable(NODE), "spec");
      case NETWORK -> document.with(nullable(NETWORK), "spec");
      case SECRET, CONFIG -> document.with(nullable(PAYLOAD), "spec");
      case POLICY ->
          document.with(POLICY, "spec").requiring("apiVersion", "kind", "metadata", "spec");
      case NOTIFICATION ->
          document.with(NOTIFICATION, "spec").requiring("apiVersion", "kind", "metadata", "spec");
      // The manifest reader validates the Compose content, taking its version and variables into
      // account.
      case STACK -> document.with(new AnySchema(), "spec").with(ComposeSchema.COMMAND, "file");
    };
  }
}
