package dev.skep.api.wire.compose;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;

/** Converts the spec of a backup to the {@code spec} of its manifest. */
public final class BackupSpecs {
  private BackupSpecs() {}

  /** Returns the manifest's fields, without those that are empty or false. */
  public static Mapping toTree(BackupSpec spec) {
    JsonObjectBuilder retention = new JsonObjectBuilder();
    for (String period : BackupSpec.RETENTION_PERIODS) {
      retention.putIfNotEmpty(period, Tree.of(spec.retention().getOrDefault(period, 0)));
    }
    return new JsonObjectBuilder()
        .putIfNotEmpty("schedule", Tree.of(spec.schedule()))
        .put("timezone", Tree.of(spec.timezone()))
        .putIfNotEmpty("suspend", Tree.of(spec.suspend()))
        .put("repository", RecordMapper.writeSparse(spec.repository()))
        .putIfNotEmpty("volumes", Tree.ofStrings(spec.volumes()))
        .putIfNotEmpty("exclude", Tree.ofStrings(spec.exclude()))
        .putIfNotEmpty(
            "cluster",
            new JsonObjectBuilder()
                .putIfNotEmpty("recipients", Tree.ofStrings(spec.recipients()))
                .build())
        .putIfNotEmpty("retention", retention.build())
        .putIfNotEmpty(
            "verify",
            new JsonObjectBuilder()
                .putIfNotEmpty("schedule", Tree.of(spec.verifySchedule()))
                .build())
        .put("timeout", Tree.of(ComposeValues.duration(spec.timeout())))
        .put("image", Tree.of(spec.image()))
        .build();
  }
}
