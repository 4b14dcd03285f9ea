package dev.skep.server.http;

import dev.skep.api.Id;
import dev.skep.api.model.Token;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Binds each connection to the token of its latest request, and closes it when that token is no
 * longer valid. Closing the connection ends every kind of stream, including hijacked connections
 * and WebSockets. All methods must be called on the connection's event loop.
 */
final class TokenConnections {
  /** Maximum connections per token and manager, so that one client cannot use up all sockets. */
  static final int MAX_PER_TOKEN = 1_024;

  /** The interval between checks of a connection's token. A check reads only local memory. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  private static final AttributeKey<@Nullable Binding> BINDING =
      AttributeKey.valueOf(TokenConnections.class, "binding");

  private final Predicate<Token> isValid;
  private final int maxPerToken;
  private final Map<Id, Integer> counts = new ConcurrentHashMap<>();

  private record Binding(Token token, Future<?> check, ChannelFutureListener onClose) {}

  TokenConnections(Predicate<Token> isValid, int maxPerToken) {
    this.isValid = isValid;
    this.maxPerToken = maxPerToken;
  }

  /** Returns the token of a connection's current request, or empty if it has none. */
  static Optional<Token> tokenOf(Channel channel) {
    return Optional.ofNullable(channel.attr(BINDING).get()).map(Binding::token);
  }

  /** Binds an open connection to a token. Returns false if the token has too many connections. */
  boolean bind(Channel channel, Token token) {
    if (tokenOf(channel)
        .filter(bound -> bound.id().equals(token.id()) && bound.access().equals(token.access()))
        .isPresent()) {
      return true;
    }
    unbind(channel);
    if (counts.merge(token.id(), 1, Integer::sum) > maxPerToken) {
      release(token);
      return false;
    }
    long millis = CHECK_INTERVAL.toMillis();
    Future<?> check =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(
                () -> check(channel, token), millis, millis, TimeUnit.MILLISECONDS);
    // The attribute stays, so that a request which outlives its connection keeps its identity.
    ChannelFutureListener onClose =
        _ -> {
          check.cancel(false);
          release(token);
        };
    channel.attr(BINDING).set(new Binding(token, check, onClose));
    channel.closeFuture().addListener(onClose);
    return true;
  }

  /** Removes the binding of an open connection, if it has one. */
  void unbind(Channel channel) {
    @Nullable Binding binding = channel.attr(BINDING).getAndSet(null);
    if (binding != null) {
      channel.closeFuture().removeListener(binding.onClose());
      binding.check().cancel(false);
      release(binding.token());
    }
  }

  private void release(Token token) {
    counts.computeIfPresent(token.id(), (_, count) -> count == 1 ? null : count - 1);
  }

  private void check(Channel channel, Token token) {
    boolean valid = false;
    try {
      valid = isValid.test(token);
    } finally {
      if (!valid) {
        ConnectionGuard.abort(channel);
      }
    }
  }
}
