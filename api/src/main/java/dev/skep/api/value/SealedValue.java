package dev.skep.api.value;

import dev.skep.api.Bytes;
import dev.skep.api.Id;

/**
 * An envelope-encrypted value. The content is encrypted with its own data key, and the data key is
 * wrapped with the cluster key. The store, the Raft log, snapshots, and watches contain only this
 * form.
 *
 * @param clusterKey the ID of the cluster key that wraps the data key; managers keep that key
 *     outside the store
 * @param wrappedKey the data key, encrypted with the cluster key
 * @param nonce the AES-256-GCM nonce used to encrypt the content
 * @param ciphertext the encrypted content, including the authentication tag
 */
public record SealedValue(Id clusterKey, Bytes wrappedKey, Bytes nonce, Bytes ciphertext) {}
