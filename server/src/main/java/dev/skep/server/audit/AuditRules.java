package dev.skep.server.audit;

import dev.skep.api.value.AccessToken;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.AuditRecord;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Decides which requests are recorded, and which of their parts are safe to record. */
public final class AuditRules {
  /** Matches the reads that return credentials, or a container's files or streams. */
  private static final Pattern SENSITIVE_READ =
      Pattern.compile(
          "(?:/skep/v1|/v[0-9.]+)?/(?:swarm(?:/join-token|/unlock-?key)?"
              + "|(?:containers|tasks)/.+/(?:archive|export|attach/ws)|images/(?:.+/)?get)/?",
          Pattern.DOTALL);

  /**
   * Matches the writes that only continue a session whose start was recorded, and the periodic
   * requests of managers to a layer store.
   */
  private static final Pattern CONTINUATION =
      Pattern.compile(
          "/skep/v1/(?:node|tasks/\\w+)/exec/\\w+/(?:start|resize)"
              + "|/skep/v1/(?:services/\\w+/renew|tasks/\\w+/process/resize)"
              + "|/skep/v1/node/images/(?:query|maintain)"
              + "|(?:/v[0-9.]+)?/(?:exec|containers)/\\w[\\w.-]*/(?:resize|wait)");

  /** The query parameters to record. Others, such as build arguments, can contain secrets. */
  private static final List<String> SAFE_PARAMETERS =
      List.of("name", "fromImage", "tag", "path", "port", "signal", "force", "abandonVolume");

  private AuditRules() {}

  /**
   * Returns whether a request is recorded even if it is not denied.
   *
   * @param uri the path and query, as received
   * @param routedPath the normalized path by which the request was routed
   */
  public static boolean isAudited(String method, String uri, String routedPath) {
    return switch (method) {
      case "HEAD" -> false;
      // The engine also decodes the escaped slashes that the router keeps.
      case "GET" -> SENSITIVE_READ.matcher(decode(routedPath)).matches();
      case "POST" -> !CONTINUATION.matcher(uri.split("\\?", 2)[0]).matches();
      default -> true;
    };
  }

  /** Returns a request's method, decoded path and safe query parameters. */
  public static String describeRequest(String method, String uri) {
    String query = safeQuery(uri);
    return AccessToken.redact(
        method + " " + decode(uri.split("\\?", 2)[0]) + (query.isEmpty() ? "" : "?" + query));
  }

  /**
   * Returns the record of a request that was rejected before it reached an API.
   *
   * @param reason a message that does not quote the request
   */
  public static AuditRecord rejection(
      String user, String address, HttpServerRequest request, int status, String reason) {
    return AuditRecord.of(user, address, describeRequest(request.method().name(), request.uri()))
        .rejectedWith(status)
        .withDetails(reason);
  }

  /** Returns the executable of a command and the number of its arguments, which can be secret. */
  public static String describeCommand(List<String> command) {
    // Users sometimes pass a whole command line, or NAME=value, as the executable.
    String executable = command.isEmpty() ? "" : command.getFirst().split("[\\s=]", 2)[0];
    return command.size() <= 1
        ? executable
        : executable + " with " + Strings.pluralize(command.size() - 1L, "argument");
  }

  private static String safeQuery(String uri) {
    try {
      Map<String, List<String>> parameters = new QueryStringDecoder(uri).parameters();
      return SAFE_PARAMETERS.stream()
          .flatMap(name ->
              parameters.getOrDefault(name, List.of()).stream().map(value -> name + "=" + value))
          .collect(Collectors.joining("&"));
    } catch (IllegalArgumentException e) {
      return "(malformed query)";
    }
  }

  private static String decode(String path) {
    try {
      return QueryStringDecoder.decodeComponent(path.replace("+", "%2B"));
    } catch (IllegalArgumentException e) {
      return path;
    }
  }
}
