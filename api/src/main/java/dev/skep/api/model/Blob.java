package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.SealedValue;

/**
 * The encrypted content of one version of a secret or config. A blob is written before the
 * transaction that refers to it, which keeps large content out of that transaction. It is
 * garbage-collected when nothing refers to it.
 *
 * @param meta the metadata, with an empty name
 * @param content the encrypted content
 */
@Withers
public record Blob(Metadata meta, SealedValue content) implements Resource, BlobBuilder.With {
  /**
   * The label with the first stack pattern of the deployer that staged the blob. A pattern matches
   * itself, so the blob counts toward that deployer's quota like a stack with this name.
   */
  public static final String OWNER_LABEL = "dev.skep.staged-for";
}
