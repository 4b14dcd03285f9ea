package dev.skep.api.wire.rest;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The messages with which a client that has no credentials obtains a session. Each request is a
 * POST with a {@link Parameters} body. The managers keep nothing between two requests.
 */
public final class SignIn {
  /** Responds with the {@link Providers}. The paths are relative to the native API. */
  public static final String PROVIDERS = "/sign-in/providers";

  /** Starts the authorization code flow, and responds with an {@link Authorization}. */
  public static final String AUTHORIZE = "/sign-in/authorize";

  /** Starts the device flow, and responds with an {@link Authorization}. */
  public static final String DEVICE = "/sign-in/device";

  /** Exchanges a code, a device code or a pipeline's ID token for a {@link Result}. */
  public static final String SESSION = "/sign-in/session";

  private static final String API = "/skep/v1";

  private static final Set<String> PATHS =
      Set.of(API + PROVIDERS, API + AUTHORIZE, API + DEVICE, API + SESSION);

  private SignIn() {}

  /** Returns whether the unmodified path of a request is exactly one of the four. */
  public static boolean isPath(@Nullable String path) {
    return path != null && PATHS.contains(path);
  }

  /**
   * The body of a request. A value that a request does not need is empty.
   *
   * @param provider the name of the provider; for an ID token, its issuer selects one by default
   * @param redirectUri the CLI's callback, {@code http://127.0.0.1:PORT/callback/PROVIDER}
   * @param verifier the value from the {@link Authorization}
   * @param callback the query parameters with which the provider has redirected the browser
   * @param deviceCode the value from the {@link Authorization}
   * @param idToken the ID token of a pipeline
   * @param certificate whether to also create a client certificate
   */
  @Withers
  public record Parameters(
      String provider,
      String redirectUri,
      String verifier,
      Map<String, String> callback,
      String deviceCode,
      String idToken,
      boolean certificate)
      implements SignInParametersBuilder.With {
    /** The parameters without any value. */
    public static final Parameters NONE = new Parameters("", "", "", Map.of(), "", "", false);

    public Parameters {
      provider = Immutable.string(provider);
      redirectUri = Immutable.string(redirectUri);
      verifier = Immutable.string(verifier);
      callback = WireDefaults.map(callback);
      deviceCode = Immutable.string(deviceCode);
      idToken = Immutable.string(idToken);
    }

    /** Returns a description that omits the secrets. */
    @Override
    public String toString() {
      return "Parameters[" + provider + "]";
    }
  }

  /** The names of the providers with which people can sign in. */
  public record Providers(List<String> names) {
    public Providers {
      names = Immutable.list(names);
    }
  }

  /**
   * A sign-in that waits for the user.
   *
   * @param url the provider's page for the user
   * @param verifier the secret that the client keeps until it requests the session (RFC 7636)
   * @param state the parameter by which the client recognizes its callback; empty for a device
   * @param userCode the code that the user enters or confirms; empty unless for a device
   * @param deviceCode the secret with which a device polls; empty unless for a device
   * @param intervalSeconds the time between two polls
   */
  public record Authorization(
      String url,
      String verifier,
      String state,
      String userCode,
      String deviceCode,
      long intervalSeconds) {
    public Authorization {
      state = Immutable.string(state);
      userCode = Immutable.string(userCode);
      deviceCode = Immutable.string(deviceCode);
    }

    /** Returns a description that omits the secrets. */
    @Override
    public String toString() {
      return "Authorization";
    }
  }

  /**
   * A new session. Both parts are null while the user has not confirmed a device.
   *
   * @param slowDown whether the device must add five seconds to its interval (RFC 8628)
   */
  public record Result(
      TokenView.@Nullable Credentials credentials,
      @Nullable IdentityView identity,
      boolean slowDown) {}
}
