package dev.skep.cli.command.dashboard;

import dev.skep.api.value.AccessToken;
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
import java.util.SequencedMap;
import java.util.random.RandomGenerator;

/** Tracks the dashboard's one-time sign-in links and its sessions. */
final class SessionStore {
  /** Lifetime of a sign-in link, long enough to copy it to another window. */
  static final Duration LINK_TTL = Duration.ofMinutes(15);

  /** Lifetime of a session, long enough for a working day. */
  static final Duration SESSION_TTL = Duration.ofHours(12);

  /**
   * Maximum number of sign-in links, and of sessions per identity. The oldest entry of the same
   * identity is evicted, so that one token cannot sign out other users. A cluster limits its
   * tokens.
   */
  private static final int MAX_ENTRIES = 32;

  private static final int SECRET_BYTES = 24;

  private final InstantSource clock;
  private final RandomGenerator random;
  private final SequencedMap<String, Session> links = new LinkedHashMap<>();
  private final SequencedMap<String, Session> sessions = new LinkedHashMap<>();

  /**
   * Creates an empty session store.
   *
   * @param random a cryptographically secure generator
   */
  SessionStore(InstantSource clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  /**
   * The rights of a link or a session.
   *
   * @param secret the value of the link or of the cookie
   * @param token the token to send with each request, or empty for the CLI's own identity
   */
  record Session(String secret, Instant expiresAt, Optional<AccessToken> token) {
    @Override
    public String toString() {
      return "Session[" + expiresAt + "]";
    }
  }

  /** Creates a sign-in link and returns its secret. */
  synchronized String newLink() {
    return issue(links, LINK_TTL, Optional.empty());
  }

  /**
   * Redeems a sign-in link. Returns the secret of the new session, or empty if the link is invalid.
   */
  synchronized Optional<String> signIn(String link) {
    return find(links, link)
        .map(_ -> {
          links.remove(link);
          return issue(sessions, SESSION_TTL, Optional.empty());
        });
  }

  /** Creates a session for a token that a manager has accepted, and returns its secret. */
  synchronized String signIn(AccessToken token) {
    return issue(sessions, SESSION_TTL, Optional.of(token));
  }

  /** Ends a session, if it exists. */
  synchronized void signOut(String session) {
    find(sessions, session).ifPresent(_ -> sessions.remove(session));
  }

  /** Returns a session, or empty if it has expired or does not exist. */
  synchronized Optional<Session> find(String session) {
    return find(sessions, session);
  }

  /** Looks up a secret. Uses a constant-time comparison to prevent timing attacks. */
  private Optional<Session> find(Map<String, Session> secrets, String candidate) {
    Instant now = clock.instant();
    secrets.values().removeIf(session -> !session.expiresAt().isAfter(now));
    return secrets.entrySet().stream()
        .filter(entry ->
            MessageDigest.isEqual(
                entry.getKey().getBytes(StandardCharsets.UTF_8),
                candidate.getBytes(StandardCharsets.UTF_8)))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  private String issue(
      SequencedMap<String, Session> secrets, Duration ttl, Optional<AccessToken> token) {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    String secret = HexFormat.of().formatHex(bytes);
    secrets.put(secret, new Session(secret, clock.instant().plus(ttl), token));
    List<Session> own = secrets.values().stream().filter(it -> it.token().equals(token)).toList();
    if (own.size() > MAX_ENTRIES) {
      secrets.remove(own.getFirst().secret());
    }
    return secret;
  }
}
