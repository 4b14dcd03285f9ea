package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.SharedSchemas.PAIRS;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.text;

/** The schema of {@code x-cluster-spec}, which declares a volume as a cluster volume. */
final class ClusterVolumeSchema {
  private static final ValueSchema TOPOLOGIES =
      listOf(objectSchema().with(PAIRS, "segments").openSince(0));

  private static final ValueSchema ACCESS_MODE =
      objectSchema()
          .with(text(), "scope", "sharing")
          .with(objectSchema().openSince(0), "block_volume")
          .with(
              objectSchema()
                  .with(text(), "fs_type")
                  .with(listOf(text()), "mount_flags")
                  .openSince(0),
              "mount_volume")
          .openSince(0);

  /** The schema of the value of {@code x-cluster-spec}. */
  static final ValueSchema SPEC =
      objectSchema()
          .with(text(), "group")
          .with(ACCESS_MODE, "access_mode")
          .with(
              objectSchema().with(TOPOLOGIES, "requisite", "preferred").openSince(0),
              "accessibility_requirements")
          .with(
              objectSchema().with(text(), "required_bytes", "limit_bytes").openSince(0),
              "capacity_range")
          .with(text(), "availability")
          .openSince(0);

  private ClusterVolumeSchema() {}
}
