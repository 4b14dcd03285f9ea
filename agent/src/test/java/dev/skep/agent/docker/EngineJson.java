package dev.skep.agent.docker;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;

/** Converts between JSON and docker-java's model with the engine client's mapper. */
final class EngineJson {
  private EngineJson() {}

  /** Parses a response after replacing its single quotes with double quotes. */
  static <T> T read(String json, Class<T> type) {
    try {
      return EngineModel.MAPPER.readValue(json.replace('\'', '"'), type);
    } catch (JsonProcessingException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the JSON that the client sends for a request. */
  static Tree written(Object request) {
    try {
      return JsonReader.read(EngineModel.MAPPER.writeValueAsString(request));
    } catch (JsonProcessingException e) {
      throw new AssertionError(e);
    }
  }
}
