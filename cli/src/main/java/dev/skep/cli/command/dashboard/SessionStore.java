package dev.skep.cli.command.dashboard;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;

/** Tracks the dashboard's one-time sign-in links and the sessions created from them. */
final class SessionStore {
  /** Lifetime of a sign-in link, long enough to copy it to another window. */
  static final Duration LINK_TTL = Duration.ofMinutes(15);

  /** Lifetime of a session, long enough for a working day. */
  static final Duration SESSION_TTL = Duration.ofHours(12);

  /**
   * Maximum number of sign-in links and of sessions, counted separately. The oldest entry is
   * evicted when the limit is exceeded.
   */
  private static final int MAX_ENTRIES = 32;

  private static final int SECRET_BYTES = 24;

  private final InstantSource clock;
  private final RandomGenerator random;
  private final SequencedMap<String, Instant> links = new LinkedHashMap<>();
  private final SequencedMap<String, Instant> sessions = new LinkedHashMap<>();

  /**
   * Creates an empty session store.
   *
   * @param random a cryptographically secure generator
   */
  SessionStore(InstantSource clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  /** Creates a sign-in link and returns its secret. */
  synchronized String newLink() {
    return issue(links, LINK_TTL);
  }

  /**
   * Redeems a sign-in link. Returns the secret of the new session, or empty if the link is invalid.
   */
  synchronized Optional<String> signIn(String link) {
    return findExpiry(links, link)
        .map(expiresAt -> {
          links.remove(link);
          return issue(sessions, SESSION_TTL);
        });
  }

  /**
   * Returns the expiry time of a session, or empty if the session has expired or does not exist.
   */
  synchronized Optional<Instant> expiresAt(String session) {
    return findExpiry(sessions, session);
  }

  private String issue(SequencedMap<String, Instant> secrets, Duration ttl) {
    byte[] bytes = new byte[SECRET_BYTES];
    random.nextBytes(bytes);
    String secret = HexFormat.of().formatHex(bytes);
    secrets.put(secret, clock.instant().plus(ttl));
    if (secrets.size() > MAX_ENTRIES) {
      secrets.pollFirstEntry();
    }
    return secret;
  }

  /**
   * Returns the expiry time of a secret. Uses a constant-time comparison to prevent timing attacks.
   */
  private Optional<Instant> findExpiry(Map<String, Instant> secrets, String candidate) {
    Instant now = clock.instant();
    secrets.values().removeIf(expiresAt -> !expiresAt.isAfter(now));
    return secrets.entrySet().stream()
        .filter(entry ->
            MessageDigest.isEqual(
                entry.getKey().getBytes(StandardCharsets.UTF_8),
                candidate.getBytes(StandardCharsets.UTF_8)))
        .map(Map.Entry::getValue)
        .findFirst();
  }
}
