package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Has an engine pull images, with the cluster's login or with what its host has.
 *
 * @param silence how long a pull may make no progress
 */
record ImageFetch(DockerEngine engine, HostLogins logins, Duration silence) {
  /** A pull tells its progress; one that does not move for so long will not. */
  private static final Duration PULL_SILENCE = Duration.ofMinutes(2);

  ImageFetch(DockerEngine engine) {
    this(engine, HostLogins.ofUser(), PULL_SILENCE);
  }

  /**
   * Pulls one.
   *
   * @param login as engines take it in a header
   * @throws RuntimeFailure.Refused if it cannot be had; with a login, that is what it was refused
   *     for
   */
  void fetch(ImageName name, Optional<Bytes> login) throws RuntimeFailure, InterruptedException {
    String image = name.complete();
    if (login.isEmpty()) {
      pull(image, logins.of(name));
      return;
    }
    try {
      pull(image, RegistryCredentials.given(login.get(), name));
    } catch (RuntimeFailure.Refused refused) {
      // This host may have a better login of its own, or the image may need none.
      try {
        pull(image, logins.of(name));
      } catch (RuntimeFailure again) {
        refused.addSuppressed(again);
        throw refused;
      }
    }
  }

  /** The engine may refuse at once, or tell of an error in the middle of its progress. */
  private void pull(String image, String login) throws RuntimeFailure, InterruptedException {
    EngineRequest request =
        EngineRequest.post("/images/create").with("fromImage", image).withLogin(login);
    AtomicReference<String> error = new AtomicReference<>();
    Consumer<Tree> progress =
        report -> {
          Tree message = report.at("errorDetail").at("message");
          if (message.isPresent()) {
            error.set(message.text());
          }
        };
    boolean ended;
    try {
      ended = engine.runWithProgress(request, silence, progress);
    } catch (RuntimeFailure.Refused refused) {
      throw pullFailed(image, refused.text());
    }
    @Nullable String why = ended ? error.get() : "no progress for " + silence.toSeconds() + " s";
    if (why != null) {
      throw pullFailed(image, why);
    }
  }

  private static RuntimeFailure.Refused pullFailed(String image, String why) {
    return new RuntimeFailure.Refused("pulling " + image + " failed: " + why);
  }
}
