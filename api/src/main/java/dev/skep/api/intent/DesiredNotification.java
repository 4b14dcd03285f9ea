package dev.skep.api.intent;

import dev.skep.api.model.Notification;
import java.util.Map;

/** A notification as declared in a manifest. */
public record DesiredNotification(String name, Map<String, String> labels, Notification.Spec spec) {
  public DesiredNotification {
    labels = Map.copyOf(labels);
  }
}
