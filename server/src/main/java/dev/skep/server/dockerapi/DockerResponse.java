package dev.skep.server.dockerapi;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.httpclient.BufferedResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A response of the Docker Engine API.
 *
 * @param body serializes the JSON body, on a worker thread if it may be large; empty if the
 *     response has no body
 */
record DockerResponse(int status, Optional<Supplier<String>> body) {

  static DockerResponse ok(Tree body) {
    return new DockerResponse(200, json(body));
  }

  /** Creates a 200 response whose JSON body is produced by the given supplier. */
  static DockerResponse ofJson(Supplier<String> json) {
    return new DockerResponse(200, Optional.of(json));
  }

  private static Optional<Supplier<String>> json(Tree body) {
    return Optional.of(() -> JsonWriter.compact(body));
  }

  /** Parses the JSON body of an engine response. */
  static Tree json(BufferedResponse reply) {
    return JsonReader.read(reply.body().toString());
  }

  /** Converts an engine response. Plain-text error bodies are wrapped in a JSON error object. */
  static DockerResponse of(BufferedResponse reply) {
    String text = reply.body().toString().strip();
    if (text.isEmpty()) {
      return new DockerResponse(reply.status(), Optional.empty());
    }
    boolean isPlainTextError = !reply.isOk() && !text.startsWith("{");
    return new DockerResponse(reply.status(), json(isPlainTextError ? error(text) : json(reply)));
  }

  /** Returns the body of an error response. */
  static Tree error(String message) {
    return new JsonObjectBuilder().put("message", Tree.of(message)).build();
  }

  static DockerResponse ok() {
    return new DockerResponse(200, Optional.empty());
  }

  static DockerResponse noContent() {
    return new DockerResponse(HttpResponseStatus.NO_CONTENT.code(), Optional.empty());
  }

  /**
   * Returns whether the body is small enough to serialize without dispatching to a worker thread.
   */
  boolean isSmall() {
    return status == HttpResponseStatus.CREATED.code() || body.isEmpty();
  }

  /** Creates a 201 response whose body identifies the new object. */
  static DockerResponse created(JsonObjectBuilder object) {
    return new DockerResponse(HttpResponseStatus.CREATED.code(), json(object.build()));
  }
}
