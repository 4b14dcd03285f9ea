package dev.skep.api.value;

import dev.skep.api.Id;

/**
 * One immutable version of the content of a secret or config.
 *
 * @param digest the keyed digest of the content; versions of one object have the same digest if
 *     their content is equal, but the digest cannot be used to guess a secret
 * @param blob the ID of the blob that holds the encrypted content
 * @param sizeBytes the size of the unencrypted content, in bytes
 */
public record PayloadVersion(String digest, Id blob, long sizeBytes) {}
