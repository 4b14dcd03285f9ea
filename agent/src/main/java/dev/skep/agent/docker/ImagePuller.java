package dev.skep.agent.docker;

import com.github.dockerjava.api.model.AuthConfig;
import com.github.dockerjava.api.model.PullResponseItem;
import com.github.dockerjava.api.model.ResponseItem.ErrorDetail;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.docker.RegistryAuth;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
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
   * @param credentials the cluster's registry credentials, encoded as an {@code X-Registry-Auth}
   *     header value
   * @throws RuntimeFailure.Rejected if the pull fails; if credentials were given, it reports the
   *     error from the attempt with those credentials
   */
  void pullImage(ImageName name, Optional<Bytes> credentials)
      throws RuntimeFailure, InterruptedException {
    String image = name.withDefaultTag();
    if (credentials.isEmpty()) {
      attemptPull(image, hostCredentials.authHeaderFor(name));
      return;
    }
    try {
      attemptPull(image, authHeader(credentials.get(), name));
    } catch (RuntimeFailure.Rejected rejection) {
      // The host may have valid credentials, or the image may be public.
      try {
        attemptPull(image, hostCredentials.authHeaderFor(name));
      } catch (RuntimeFailure retryFailure) {
        rejection.addSuppressed(retryFailure);
        throw rejection;
      }
    }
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
  void attemptPull(String image, String credentials) throws RuntimeFailure, InterruptedException {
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
    @Nullable String reason =
        completed ? error.get() : "no progress for " + stallTimeout.toSeconds() + " s";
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
