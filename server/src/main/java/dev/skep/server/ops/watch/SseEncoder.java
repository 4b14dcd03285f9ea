package dev.skep.server.ops.watch;

import dev.skep.api.state.Revision;
import dev.skep.api.store.StoreException;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ErrorResponse;
import java.util.List;
import java.util.Map;

/** Encodes server-sent events (SSE). */
public final class SseEncoder {
  /** An empty SSE comment, used as a keep-alive. Browsers do not deliver comments to the page. */
  public static final String COMMENT = ":\n\n";

  private SseEncoder() {}

  /** Encodes an event that has no ID. */
  public static String encode(String type, Object data) {
    return "event: " + type + "\ndata: " + ApiCodec.encode(data) + "\n\n";
  }

  /**
   * Joins encoded events and gives the last one the revision as its ID, so that a client resumes
   * only after it has received all of them.
   */
  public static String join(List<String> events, Revision revision) {
    return events.isEmpty()
        ? ""
        : String.join("", events.subList(0, events.size() - 1))
            + "id: "
            + revision
            + "\n"
            + events.getLast();
  }

  /**
   * Encodes the final event of a watch whose start revision has been compacted from the history.
   */
  public static String encode(StoreException.Compacted compacted) {
    return encode(
        ErrorResponse.COMPACTED,
        Map.of(
            "code",
            ErrorResponse.COMPACTED,
            "message",
            String.valueOf(compacted.getMessage()),
            "oldest",
            compacted.oldest().value()));
  }
}
