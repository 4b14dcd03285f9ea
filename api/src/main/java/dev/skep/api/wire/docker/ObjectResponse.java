package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;

/** Builds the fields that are common to all Swarm object responses. */
final class ObjectResponse {
  private ObjectResponse() {}

  /** Returns a builder initialized with the ID, version, and timestamps. */
  static JsonObjectBuilder of(String id, long version, Instant createdAt, Instant updatedAt) {
    return new JsonObjectBuilder()
        .put("ID", Tree.of(id))
        .put("Version.Index", Tree.of(version))
        .put("CreatedAt", Tree.of(createdAt.toString()))
        .put("UpdatedAt", Tree.of(updatedAt.toString()));
  }
}
