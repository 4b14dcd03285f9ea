package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;

/**
 * The API representation of a decryption key, without its private half.
 *
 * @param id the key's ID
 * @param name the key's name
 * @param recipient the age public key
 * @param stacks the patterns of the stacks that may use the key
 * @param createdAt the commit time of the key's creation
 */
public record DecryptionKeyView(
    String id, String name, String recipient, List<String> stacks, Instant createdAt) {
  public DecryptionKeyView {
    stacks = Immutable.list(stacks);
  }

  /**
   * A request to create a key.
   *
   * @param name (required) the key's name
   * @param stacks (required) the patterns of the stacks that may use the key, in which {@code *}
   *     matches any characters
   * @param identity the text of an age identity file to import, or empty to generate a key
   */
  public record CreateRequest(String name, List<String> stacks, String identity) {
    public CreateRequest {
      name = Immutable.string(name);
      stacks = Immutable.list(stacks);
      identity = Immutable.string(identity);
    }

    /** Returns a string representation that omits the private key. */
    @Override
    public String toString() {
      return "CreateRequest[" + name + "]";
    }
  }
}
