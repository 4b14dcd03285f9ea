package dev.skep.admission.payload;

import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.Map;

/**
 * A request to create a standalone secret or config.
 *
 * @param kind {@link Kind#SECRET} or {@link Kind#CONFIG}
 * @param name the object's name
 * @param labels the object's labels
 * @param templateDriver {@code golang} if the content is a template, otherwise empty
 * @param version the staged content
 */
public record NewPayload(
    Kind kind,
    String name,
    Map<String, String> labels,
    String templateDriver,
    PayloadVersion version) {
  public NewPayload {
    labels = Map.copyOf(labels);
  }
}
