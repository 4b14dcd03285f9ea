package dev.skep.api.intent;

import dev.skep.api.model.GitSourceSpec;
import java.util.Map;

/** A Git source as declared in a manifest. */
public record DesiredGitSource(String name, Map<String, String> labels, GitSourceSpec spec)
    implements DesiredObject {
  public DesiredGitSource {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.GITSOURCE;
  }
}
