package dev.skep.server.cluster.membership.manager;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.gitsync.GitSourceAdmission;
import dev.skep.api.model.GitSource;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.value.Kind;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Receives the push webhooks of GitHub, GitLab and Gitea. A request with a valid signature only
 * makes the leader poll, so its body is neither parsed nor buffered.
 */
public final class PushWebhook {
  /** The path of a source's webhook, without the source's name. */
  public static final String PATH = "/hooks/git/";

  /** Maximum size of a request body, which is GitHub's limit. */
  private static final long MAX_BODY_BYTES = 25L * 1024 * 1024;

  /** Each accepted request is a Raft write, and a captured request can be replayed. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  private static final String HMAC = "HmacSHA256";

  private final ClusterAccess cluster;
  private final TokenBucket limiter =
      new TokenBucket(MIN_INTERVAL, GitSource.MAX_SOURCES, System.nanoTime());

  /** The status code and message with which to respond. */
  public record Response(int status, String message) {}

  public PushWebhook(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  /** Reads a request whose path starts with {@link #PATH}. Call this on its event loop. */
  public CompletionStage<Response> receive(HttpServerRequest request) {
    Response denied =
        new Response(
            401,
            "invalid webhook; check the source's name and the webhook secret, and use POST"
                // Gitea signs only one field of a form.
                + (isForm(request) ? " with the content type application/json" : ""));
    if (!request.method().equals(HttpMethod.POST)) {
      return CompletableFuture.completedStage(denied);
    }
    String name = request.path().substring(PATH.length());
    Optional<GitSource> source =
        ObjectLookup.findByName(cluster.store().state(), Kind.GITSOURCE, name)
            .map(GitSource.class::cast);
    Optional<byte[]> secret =
        source
            .flatMap(it -> cluster.readSecret(it.spec().webhookSecret()))
            .flatMap(SecretText::of)
            .filter(text -> !text.isEmpty())
            .map(text -> text.getBytes(StandardCharsets.UTF_8));
    // Every body is read and hashed, so that a client cannot find out whether a source exists by
    // delaying the body.
    Mac mac = newMac(secret.orElse(new byte[1]));
    request.handler(chunk -> {
      mac.update(chunk.getBytes());
      if (request.bytesRead() > MAX_BODY_BYTES) {
        request.connection().close();
      }
    });
    return request
        .end()
        .toCompletionStage()
        .thenCompose(_ -> {
          String signature = HexFormat.of().formatHex(mac.doFinal());
          return secret.filter(key -> isAuthentic(request, key, signature)).isPresent()
              ? requestPoll(source.orElseThrow())
              : CompletableFuture.completedStage(denied);
        });
  }

  private static boolean isForm(HttpServerRequest request) {
    return String.valueOf(request.getHeader("Content-Type"))
        .startsWith("application/x-www-form-urlencoded");
  }

  private static Mac newMac(byte[] key) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new AssertionError("algorithm not available in this Java runtime: " + HMAC, e);
    }
  }

  private static boolean isAuthentic(HttpServerRequest request, byte[] secret, String signature) {
    return hasHeader(
            request,
            "X-Hub-Signature-256",
            ("sha256=" + signature).getBytes(StandardCharsets.UTF_8))
        || hasHeader(request, "X-Gitea-Signature", signature.getBytes(StandardCharsets.UTF_8))
        || hasHeader(request, "X-Gitlab-Token", secret);
  }

  private static boolean hasHeader(HttpServerRequest request, String name, byte[] expected) {
    @Nullable String value = request.getHeader(name);
    return value != null && MessageDigest.isEqual(value.getBytes(StandardCharsets.UTF_8), expected);
  }

  private CompletionStage<Response> requestPoll(GitSource source) {
    if (!limiter.tryConsume(System.nanoTime())) {
      return CompletableFuture.completedStage(
          new Response(429, "too many webhooks; try again later"));
    }
    return cluster
        .submit("webhook", (state, request) -> GitSourceAdmission.poll(state, request, source.id()))
        .handle((_, failure) ->
            failure == null
                ? new Response(
                    202, source.spec().suspend() ? "the source is suspended" : "sync requested")
                : new Response(503, "the cluster is unavailable; try again later"));
  }
}
