package dev.skep.admission.payload;

import dev.skep.api.value.PayloadVersion;
import java.util.Map;

/**
 * The content of a stack's secrets and configs, encrypted and staged before the transaction that
 * refers to it. If a secret or config already has a version with the same digest, that version is
 * reused and the content does not need to be staged again.
 *
 * @param secrets the secret versions, by resolved name
 * @param configs the config versions, by resolved name
 */
public record StagedPayloads(
    Map<String, PayloadVersion> secrets, Map<String, PayloadVersion> configs) {
  public StagedPayloads {
    secrets = Map.copyOf(secrets);
    configs = Map.copyOf(configs);
  }

  /** Returns an empty instance, for a stack that defines no secrets or configs. */
  public static StagedPayloads none() {
    return new StagedPayloads(Map.of(), Map.of());
  }
}
