package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.Strings;
import java.util.List;

/**
 * An age key with which managers decrypt the secrets in manifests (docs/guides/secrets.md).
 *
 * @param meta the metadata, including the key's name
 * @param recipient the public key, which starts with {@code age1}
 * @param identity the private key, encrypted with the cluster key; no API returns it
 * @param stacks the names of the stacks that may use the key, in which {@code *} matches any
 *     characters
 */
@Withers
public record DecryptionKey(
    Metadata meta, String recipient, SealedValue identity, List<String> stacks)
    implements Resource, DecryptionKeyBuilder.With {
  public DecryptionKey {
    stacks = Immutable.list(stacks);
  }

  /**
   * Returns whether the key may decrypt the secrets of a stack.
   *
   * @param stack the stack's name, or empty for secrets outside of all stacks, which only the
   *     pattern {@code *} matches
   */
  public boolean allows(String stack) {
    return stacks.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, stack));
  }
}
