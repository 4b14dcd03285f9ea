package dev.skep.server.leader.identity;

import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.leader.identity.ProviderException.Type;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a provider's metadata that skep uses (OpenID Connect Discovery 1.0, section 3). Each
 * endpoint uses HTTPS. An issuer for pipelines has only keys.
 *
 * @param postsSecret whether the token endpoint accepts the client's secret only in the body
 */
record Discovery(
    URI keys,
    Optional<URI> authorization,
    Optional<URI> token,
    Optional<URI> device,
    Optional<URI> userInfo,
    boolean postsSecret) {
  /** Returns the URL of an issuer's document. */
  static URI urlOf(String issuer) {
    return URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
  }

  /** Reads the document that was requested for an issuer. */
  static Discovery parse(String issuer, Tree document) throws ProviderException {
    String actual = document.at("issuer").text();
    if (actual.isEmpty()) {
      throw new ProviderException(
          Type.UNAVAILABLE, urlOf(issuer) + " is not a discovery document; check 'issuer'");
    } else if (!actual.equals(issuer)) {
      throw new ProviderException(
          Type.INVALID_DISCOVERY,
          "the discovery document of %s is for the issuer %s; 'issuer' must equal it exactly"
              .formatted(issuer, Strings.storedLine(actual, 200)));
    }
    List<String> methods = document.at("token_endpoint_auth_methods_supported").strings();
    return new Discovery(
        url(document, "jwks_uri")
            .orElseThrow(() ->
                new ProviderException(Type.INVALID_DISCOVERY, issuer + " publishes no jwks_uri")),
        url(document, "authorization_endpoint"),
        url(document, "token_endpoint"),
        url(document, "device_authorization_endpoint"),
        url(document, "userinfo_endpoint"),
        methods.contains("client_secret_post") && !methods.contains("client_secret_basic"));
  }

  /** Returns a URL from a provider's response, or empty if the key is missing. */
  static Optional<URI> url(Tree document, String key) throws ProviderException {
    String text = document.at(key).text();
    try {
      URI url = new URI(text);
      if (text.isEmpty()
          || ("https".equals(url.getScheme()) && url.getHost() != null && url.getPort() < 65_536)) {
        return Optional.of(url).filter(_ -> !text.isEmpty());
      }
    } catch (URISyntaxException _) {
      // The error is the same as for another scheme.
    }
    throw new ProviderException(
        Type.INVALID_DISCOVERY,
        "the provider's %s is not an HTTPS URL; correct its external URL".formatted(key));
  }
}
