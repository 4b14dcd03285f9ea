package dev.skep.api.intent;

import dev.skep.api.model.Notification;
import java.util.Map;

/** A notification as declared in a manifest. */
public record DesiredNotification(String name, Map<String, String> labels, Notification.Spec spec)
    implements DesiredObject {
  public DesiredNotification {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.NOTIFICATION;
  }
}
