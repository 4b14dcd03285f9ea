package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.MountCredentials;
import java.io.IOException;
import java.util.Optional;

/** An answer of a Docker Engine that is no success, in its own words but without credentials. */
final class EngineRefusal extends IOException {
  private final int status;

  EngineRefusal(int status, String body) {
    super(MountCredentials.hidden(message(body).orElse("Status " + status + ": " + body).strip()));
    this.status = status;
  }

  /** The HTTP status behind a failure; 0 if it comes from no answer of an engine. */
  static int statusOf(RuntimeFailure.Refused refused) {
    return refused.getCause() instanceof EngineRefusal refusal ? refusal.status : 0;
  }

  /** Whether the engine takes the fault for its own. */
  boolean isInternal() {
    return status >= HTTP_INTERNAL_ERROR;
  }

  private static Optional<String> message(String body) {
    try {
      return Optional.of(JsonReader.read(body).at("message"))
          .filter(Tree::isPresent)
          .map(Tree::text);
    } catch (IllegalArgumentException _) {
      // A proxy before the engine answers as it likes.
      return Optional.empty();
    }
  }
}
