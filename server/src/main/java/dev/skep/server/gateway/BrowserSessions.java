package dev.skep.server.gateway;

import dev.skep.api.Id;
import dev.skep.api.value.AccessToken;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** The dashboard sessions of one manager, which exist only in its memory. It is thread-safe. */
final class BrowserSessions {
  /** The lifetime of a session, long enough for a working day. */
  static final Duration TTL = Duration.ofHours(12);

  /**
   * Maximum number of sessions per token. A further one ends the token's oldest session, so one
   * token cannot sign out other users. A cluster limits its tokens.
   */
  static final int MAX_PER_TOKEN = 32;

  private static final int SECRET_BYTES = 24;

  private final InstantSource clock;
  private final RandomGenerator random;

  /** The sessions by cookie, oldest first. */
  private final Map<String, Session> sessions = new LinkedHashMap<>();

  /**
   * A browser's session. A request needs both of its secrets. Browsers send a cookie to every port
   * of a host, including those of services, and any script of the page can read the key.
   *
   * @param cookie the secret that the browser keeps in an HttpOnly cookie
   * @param key the secret that the page keeps in its origin's storage
   * @param user the token's name in the audit log
   * @param connections the open connections that have carried the session's requests
   */
  record Session(
      String cookie,
      String key,
      AccessToken token,
      String user,
      Instant expiresAt,
      Set<Channel> connections) {
    boolean hasKey(String candidate) {
      return MessageDigest.isEqual(
          key.getBytes(StandardCharsets.UTF_8), candidate.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a description that omits the secrets. */
    @Override
    public String toString() {
      return "Session[" + user + "]";
    }
  }

  /**
   * Creates an empty set of sessions.
   *
   * @param random a cryptographically strong generator
   */
  BrowserSessions(InstantSource clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  /** Starts a session for a token that has been verified. */
  synchronized Session start(AccessToken token, String user) {
    List<Session> own = sessions.values().stream().filter(it -> it.token().equals(token)).toList();
    if (own.size() >= MAX_PER_TOKEN) {
      end(own.getFirst());
    }
    Instant expiresAt = clock.instant().plus(TTL);
    Session session =
        new Session(secret(), secret(), token, user, expiresAt, ConcurrentHashMap.newKeySet());
    sessions.put(session.cookie(), session);
    return session;
  }

  private String secret() {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Returns the session of a cookie, unless it has ended. The caller must check the key. */
  synchronized Optional<Session> find(String cookie) {
    return Optional.ofNullable(sessions.get(cookie)).filter(session -> !isExpired(session));
  }

  private boolean isExpired(Session session) {
    return !clock.instant().isBefore(session.expiresAt());
  }

  /** Makes a connection close when its session ends. Returns false if that has happened already. */
  synchronized boolean attach(Session session, Channel connection) {
    if (!sessions.containsKey(session.cookie())) {
      return false;
    }
    if (session.connections().add(connection)) {
      connection.closeFuture().addListener(_ -> session.connections().remove(connection));
    }
    return true;
  }

  /** Ends a session, and with it all of its streams and terminals. */
  synchronized void end(Session session) {
    sessions.remove(session.cookie());
    for (Channel connection : session.connections()) {
      connection.eventLoop().execute(() -> ConnectionGuard.abort(connection));
    }
  }

  /** Ends the sessions that have expired, or whose token's ID fails a test. */
  synchronized void endInvalid(Predicate<Id> isValid) {
    sessions.values().stream()
        .filter(session -> isExpired(session) || !isValid.test(session.token().id()))
        .toList()
        .forEach(this::end);
  }
}
