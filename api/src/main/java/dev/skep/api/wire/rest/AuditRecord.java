package dev.skep.api.wire.rest;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * An entry of the audit log (docs/guides/audit.md). Clients control much of its text, so all text
 * is truncated and free of control characters and of skep's own credentials.
 *
 * @param at when the request was recorded, according to the node's clock
 * @param node the name of the node that handled the request; empty in that node's own log, which
 *     {@code /node/audit} returns
 * @param user the client's name, or {@link #ANONYMOUS} if it was not authenticated
 * @param address the client's IP address, {@code local} for the local socket, or {@code ssh:} and
 *     the address that an SSH client reported
 * @param request the HTTP method and path
 * @param outcome the result of the request. Allowed values: {@link #OUTCOMES}.
 * @param status the HTTP status code of a rejected request, otherwise 0
 * @param details the changed objects, the action in a container, or why access was denied
 * @param count the number of requests that this record represents; it describes the latest one
 */
@Withers
public record AuditRecord(
    Instant at,
    String node,
    String user,
    String address,
    String request,
    String outcome,
    int status,
    String details,
    long count)
    implements AuditRecordBuilder.With {
  /** The name of a client without valid credentials. */
  public static final String ANONYMOUS = "anonymous";

  /** The header in which a client of the local socket reports the origin of its SSH connection. */
  public static final String SSH_CLIENT_HEADER = "Skep-Ssh-Client";

  /** The request was completed. */
  public static final String SUCCEEDED = "succeeded";

  /** The request was authorized and relayed to an engine or a container. */
  public static final String RELAYED = "relayed";

  /** The request failed after it had changed the objects in the details. */
  public static final String PARTIAL = "partial";

  /** The request timed out, and may have taken effect. */
  public static final String UNKNOWN = "unknown";

  /** The request was rejected because it was invalid or could not be completed. */
  public static final String FAILED = "failed";

  /** The request was rejected because of the client's credentials, rights or rate limit. */
  public static final String DENIED = "denied";

  /** The node could not store {@link #count} records. The time is that of the latest one. */
  public static final String LOST = "lost";

  /** All outcomes. */
  public static final List<String> OUTCOMES =
      List.of(SUCCEEDED, RELAYED, PARTIAL, UNKNOWN, FAILED, DENIED, LOST);

  /** Maximum length of the details, enough for the objects of a typical stack. */
  private static final int MAX_DETAILS_LENGTH = 1_000;

  /** Maximum length of all other text. */
  private static final int MAX_LENGTH = 300;

  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

  /** Matches the tokens and keys that a user might paste in place of a name. */
  private static final Pattern CREDENTIAL =
      Pattern.compile("(SKEPTKN|SWMTKN|SWMKEY|AGE-SECRET-KEY)-\\S+");

  public AuditRecord {
    Objects.requireNonNull(at, "an audit record needs a time");
    node = clean(node, MAX_LENGTH);
    user = clean(user, MAX_LENGTH);
    address = clean(address, MAX_LENGTH);
    request = clean(request, MAX_LENGTH);
    outcome = clean(outcome, MAX_LENGTH);
    details = clean(details, MAX_DETAILS_LENGTH);
  }

  /** Creates the record of a completed request. The audit log sets its time. */
  public static AuditRecord of(String user, String address, String request) {
    return new AuditRecord(Instant.EPOCH, "", user, address, request, SUCCEEDED, 0, "", 1);
  }

  /** Returns a copy for a request that was rejected with an HTTP status code. */
  public AuditRecord rejectedWith(int code) {
    return withOutcome(code == 401 || code == 403 || code == 429 ? DENIED : FAILED)
        .withStatus(code);
  }

  /** Returns whether the request was rejected. */
  public boolean isRejection() {
    return outcome.equals(FAILED) || outcome.equals(DENIED);
  }

  private static String clean(String text, int maxLength) {
    String bounded = Strings.truncate(Immutable.string(text), maxLength);
    return CREDENTIAL.matcher(UNPRINTABLE.matcher(bounded).replaceAll("?")).replaceAll("$1-…");
  }

  /**
   * The result of an audit log query.
   *
   * @param records the latest records that match, oldest first
   * @param warnings a message for each node whose records are missing
   */
  public record Page(List<AuditRecord> records, List<String> warnings) {
    public Page {
      records = Immutable.list(records);
      warnings = Immutable.list(warnings).stream().map(it -> clean(it, MAX_LENGTH)).toList();
    }
  }
}
