package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.AccessToken;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpServerRequest;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;

/** Fuzzes access tokens in {@code Authorization} headers. Each line of the input is one header. */
class AuthorizationHeaderFuzzTest implements FuzzTarget {
  private static final AccessToken TOKEN = new AccessToken("p".repeat(50), "s".repeat(25));

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8("Bearer " + TOKEN.text(), "Basic dXNlcg==\nbearer  " + TOKEN.text());
  }

  @Override
  public boolean check(byte[] input) {
    String headers = new String(input, StandardCharsets.ISO_8859_1);
    HttpServerRequest request = requestWith(headers.lines().toList());
    if (!UserRequests.hasCredential(request)) {
      // A request without a credential has the rights of its connection, which can be greater.
      assertThat(headers.lines()).noneMatch(line -> line.startsWith("Bearer "));
      return false;
    }
    UserCredential credential;
    try {
      credential = UserRequests.credentialOf(request);
    } catch (IllegalArgumentException e) {
      FuzzTarget.assertOmits(e, TOKEN.secret());
      return false;
    }
    AccessToken token = ((UserCredential.Bearer) credential).token();
    assertThat(headers).contains(token.text());
    assertThat(token.hash().equals(TOKEN.hash())).isEqualTo(token.equals(TOKEN));
    assertThat(credential.verify(ClusterState.EMPTY, Instant.EPOCH))
        .isInstanceOf(UserCredential.Invalid.class);
    return true;
  }

  private static HttpServerRequest requestWith(List<String> values) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap().add("Authorization", values);
    return (HttpServerRequest)
        Proxy.newProxyInstance(
            HttpServerRequest.class.getClassLoader(),
            new Class<?>[] {HttpServerRequest.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "headers" -> headers;
                  case "isSSL" -> false;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
