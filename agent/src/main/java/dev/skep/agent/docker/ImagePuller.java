package dev.skep.agent.docker;

import com.github.dockerjava.api.model.AuthConfig;
import com.github.dockerjava.api.model.PullResponseItem;
import com.github.dockerjava.api.model.ResponseItem.ErrorDetail;
import dev.skep.agent.docker.host.HostRegistryCredentials;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.docker.RegistryAuth;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Pulls images through the engine, using either the cluster's registry credentials or the host's.
 *
 * @param stallTimeout how long a pull may go without progress before it is canceled
 */
record ImagePuller(
    DockerEngine engine, HostRegistryCredentials hostCredentials, Duration stallTimeout) {
  /** Time without progress after which a pull is considered stalled. */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  ImagePuller(DockerEngine engine) {
    this(engine, HostRegistryCredentials.forCurrentUser(), STALL_TIMEOUT);
  }

  /**
   * Pulls an image.
   *
   * @param credentials the cluster's logins, which are tried before the host's credentials
   * @throws RuntimeFailure.Rejected if the pull fails; the message names the logins
   */
  void pullImage(ImageName name, List<RegistryCredentials> credentials)
      throws RuntimeFailure, InterruptedException {
    pull(name, credentials, () -> hostCredentials.authHeaderFor(name));
  }

  /**
   * Pulls an image.
   *
   * @param fallback the header value for the last attempt, which is empty for an anonymous pull
   */
  void pull(ImageName name, List<RegistryCredentials> credentials, Supplier<String> fallback)
      throws RuntimeFailure, InterruptedException {
    RegistryCredentials.<Boolean, InterruptedException>tryEach(
        credentials,
        header -> {
          attemptPull(
              name.withDefaultTag(),
              header.isEmpty() ? fallback.get() : authHeader(header.get(), name));
          return true;
        });
  }

  /** Returns the cluster's credentials with the server address of the image's registry. */
  static String authHeader(Bytes credentials, ImageName image) throws RuntimeFailure.Rejected {
    try {
      return RegistryAuth.fromHeader(new String(credentials.toArray(), StandardCharsets.UTF_8))
          .toHeader(image.registry());
    } catch (IllegalArgumentException e) {
      throw new RuntimeFailure.Rejected("invalid registry credentials; provide them again");
    }
  }

  /**
   * Makes one pull attempt. The engine may reject the request immediately or report an error in the
   * progress stream.
   */
  private void attemptPull(String image, String credentials)
      throws RuntimeFailure, InterruptedException {
    AtomicReference<String> error = new AtomicReference<>();
    Consumer<PullResponseItem> progress =
        report ->
            Optional.ofNullable(report.getErrorDetail())
                .map(ErrorDetail::getMessage)
                .ifPresent(error::set);
    boolean completed;
    try {
      completed =
          engine.stream(
              docker -> docker.pullImageCmd(image).withAuthConfig(authConfig(credentials)),
              stallTimeout,
              () -> {},
              progress);
    } catch (RuntimeFailure.Rejected rejection) {
      throw pullFailed(image, rejection.message());
    }
    if (!completed) {
      RuntimeFailure stall =
          pullFailed(image, "no progress for " + stallTimeout.toSeconds() + " s");
      throw new RuntimeFailure.Rejected(stall.message(), new TimeoutException());
    }
    @Nullable String reason = error.get();
    if (reason != null) {
      throw pullFailed(image, reason);
    }
  }

  private static @Nullable AuthConfig authConfig(String header) {
    try {
      return header.isEmpty()
          ? null
          : EngineModel.MAPPER.readValue(Base64.getUrlDecoder().decode(header), AuthConfig.class);
    } catch (IOException e) {
      // Omit the cause, because its message may quote the credentials.
      throw new IllegalArgumentException("invalid registry credentials");
    }
  }

  private static RuntimeFailure.Rejected pullFailed(String image, String reason) {
    return new RuntimeFailure.Rejected("failed to pull " + image + ": " + reason);
  }
}
