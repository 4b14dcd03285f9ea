package dev.skep.api.intent;

import dev.skep.api.model.BackupSpec;
import java.util.Map;

/** A backup that a manifest declares. */
public record DesiredBackup(String name, Map<String, String> labels, BackupSpec spec)
    implements DesiredObject {
  public DesiredBackup {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.BACKUP;
  }
}
