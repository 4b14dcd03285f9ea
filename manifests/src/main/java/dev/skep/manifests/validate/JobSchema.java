package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.ValueSchema.flag;
import static dev.skep.manifests.validate.ValueSchema.integer;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.oneOf;
import static dev.skep.manifests.validate.ValueSchema.text;

import dev.skep.manifests.validate.ValueSchema.EnumSchema;
import java.util.List;

/** The schema of an entry of the top-level {@code jobs} section. */
final class JobSchema {
  private static final ValueSchema SCHEDULE =
      objectSchema()
          .with(text(), "cron", "timezone")
          .with(new EnumSchema(List.of("forbid", "queue")), "concurrency")
          .with(new EnumSchema(List.of("one", "skip")), "missed_fires")
          .requiring("cron");

  private static final ValueSchema TRIGGERS =
      objectSchema()
          .with(flag(), "manual")
          .with(oneOf(text(), listOf(oneOf(text(), SCHEDULE))), "schedule");

  private static final ValueSchema SKEP =
      objectSchema()
          .with(text(Format.DURATION), "timeout")
          .with(integer(), "retries", "history")
          .with(ServiceSchema.IMAGE_UPDATE, "image_update")
          .with(DeploySchema.withPlacementRules(DeploySchema.PLACEMENT), "placement")
          .with(DeploySchema.RESOURCES, "resources");

  static final ValueSchema JOB =
      ServiceSchema.SERVICE
          .without("deploy", "restart", "scale", "pre_start")
          .composeSpec(TRIGGERS, "triggers")
          .composeSpec(SKEP, "x-skep");

  private JobSchema() {}
}
