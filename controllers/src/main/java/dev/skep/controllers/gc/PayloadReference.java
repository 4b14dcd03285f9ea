package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import java.util.stream.Stream;

/**
 * A reference to one version of a secret or config.
 *
 * @param object the ID of the secret or config
 * @param digest the digest of the version
 */
record PayloadReference(Id object, String digest) {

  /** Returns the secret and config versions that a service revision uses. */
  static Stream<PayloadReference> of(ServiceRevision revision) {
    return revision
        .spec()
        .files()
        .flatMap(file ->
            Stream.ofNullable(file.object())
                .map(object -> new PayloadReference(object, file.digest())));
  }

  /** Returns the secret and config versions referenced by any revision in a stack's history. */
  static Stream<PayloadReference> of(Stack stack) {
    return stack.revisions().stream()
        .flatMap(Stack.Revision::payloads)
        .map(part -> new PayloadReference(part.object(), part.digest()));
  }
}
