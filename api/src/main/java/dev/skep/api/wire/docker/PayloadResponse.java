package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.PayloadView;

/** Builds the responses of the Docker API's {@code secrets/ID} and {@code configs/ID} endpoints. */
public final class PayloadResponse {
  private PayloadResponse() {}

  /** Returns the response body for a secret, which never includes its content. */
  public static Mapping of(PayloadView secret) {
    return of(secret, "");
  }

  /** Returns the response body for a config, including its content. */
  public static Mapping of(PayloadView.Config config) {
    return of(config.config(), config.content());
  }

  private static Mapping of(PayloadView payload, String content) {
    JsonObjectBuilder json =
        ObjectResponse.of(payload.id(), payload.version(), payload.createdAt(), payload.updatedAt())
            .put("Spec.Name", Tree.of(payload.name()))
            .put("Spec.Labels", Tree.ofSortedStringMap(payload.labels()))
            .putIfNotEmpty("Spec.Data", Tree.of(content));
    String driver = payload.templateDriver();
    return (driver.isEmpty()
            ? json.putHidden("Spec.Templating", Tree.of(""))
            : json.put("Spec.Templating.Name", Tree.of(driver)))
        .build();
  }
}
