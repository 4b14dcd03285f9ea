package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.SharedSchemas.NAME;
import static dev.skep.manifests.validate.SharedSchemas.OPTIONS;
import static dev.skep.manifests.validate.SharedSchemas.PAIRS;
import static dev.skep.manifests.validate.SharedSchemas.STRING_OR_LIST;
import static dev.skep.manifests.validate.ValueSchema.flag;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.mapOf;
import static dev.skep.manifests.validate.ValueSchema.nullable;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.oneOf;
import static dev.skep.manifests.validate.ValueSchema.text;

import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;

/** The top-level schema of a Compose file. Services are defined in {@link ServiceSchema}. */
final class ComposeSchema {
  private static final ObjectSchema EXTERNAL = objectSchema().with(text(), "name");

  private static final ValueSchema POOL =
      objectSchema()
          .with(text(), "subnet")
          .composeSpec(text(), "gateway", "ip_range")
          .composeSpec(mapOf(text()), "aux_addresses");

  private static final ValueSchema IPAM =
      objectSchema()
          .with(text(), "driver")
          .with(listOf(POOL), "config")
          .composeSpec(OPTIONS, "options");

  static final ValueSchema NETWORK =
      objectSchema()
          .since(5, text(), "name")
          .with(text(), "driver")
          .with(OPTIONS, "driver_opts")
          .with(IPAM, "ipam")
          .with(oneOf(flag(), EXTERNAL), "external")
          .with(flag(), "internal")
          .since(2, flag(), "attachable")
          .with(PAIRS, "labels")
          .composeSpec(flag(), "enable_ipv4", "enable_ipv6")
          .extensionsSince(7);

  private static final ValueSchema VOLUME =
      objectSchema()
          .since(4, text(), "name")
          .with(text(), "driver")
          .with(OPTIONS, "driver_opts")
          .with(oneOf(flag(), EXTERNAL), "external")
          .with(PAIRS, "labels")
          .since(10, ClusterVolumeSchema.SPEC, "x-cluster-spec")
          .composeSpec(objectSchema().with(flag(), "pin"), "x-skep")
          .extensionsSince(7);

  /** The keys that secrets and configs have in common. */
  private static final ObjectSchema PAYLOAD =
      objectSchema()
          .since(5, text(), "name")
          .with(text(), "file")
          .with(oneOf(flag(), EXTERNAL.openSince(0)), "external")
          .with(PAIRS, "labels")
          .extensionsSince(7);

  private static final ValueSchema SECRET =
      PAYLOAD
          .since(8, text(), "driver")
          .since(8, OPTIONS, "driver_opts")
          .since(8, text(), "template_driver")
          .composeSpec(text(), "environment");

  private static final ValueSchema CONFIG =
      PAYLOAD.since(8, text(), "template_driver").composeSpec(text(), "content", "environment");

  private static final ValueSchema INCLUDE =
      listOf(
          oneOf(
              text(),
              objectSchema()
                  .composeSpec(STRING_OR_LIST, "path", "env_file")
                  .composeSpec(text(), "project_directory")
                  .requiring("path")));

  /** The schema of an entire Compose file. */
  static final ValueSchema FILE =
      objectSchema()
          .with(text(), "version")
          .with(new MapSchema(NAME, ServiceSchema.SERVICE), "services")
          .with(new MapSchema(NAME, nullable(NETWORK), true), "networks")
          .with(new MapSchema(NAME, nullable(VOLUME)), "volumes")
          .since(1, new MapSchema(NAME, SECRET), "secrets")
          .since(3, new MapSchema(NAME, CONFIG), "configs")
          .composeSpec(text(), "name")
          .composeSpec(new MapSchema(NAME, JobSchema.JOB), "jobs")
          .composeSpec(INCLUDE, "include")
          .composeSpec(new AnySchema(), "models")
          .extensionsSince(4);

  private ComposeSchema() {}
}
