package dev.skep.server.leader.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.model.StatusReporting.Provider;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds the request that sets a commit's status, and interprets the response. */
record CommitStatusRequest(GitSource source, StatusReporting settings, CommitStatus status) {
  /** GitHub's limit, which is the lowest. */
  private static final int MAX_DESCRIPTION_LENGTH = 140;

  /** The status codes with which a server denies a token. */
  private static final Set<Integer> DENIALS = Set.of(401, 403, 404);

  /** Splits the URL of a repository into the HTTP origin or the SSH host, and the path. */
  private static final Pattern REPOSITORY =
      Pattern.compile(
          "(?:(?<origin>https?://[^/]+)/|ssh://(?:[^/@]*@)?(?<host>\\[.*]|[^/:]+)(?::\\d+)?/"
              + "|(?:[^/@]*@)?(?<shortHost>\\[.*]|[^/:]+):)/*(?<path>.*?)(?:\\.git)?/*");

  /**
   * Returns the request.
   *
   * @param link the URL of the source in the dashboard, or empty
   * @throws IllegalArgumentException if the URL has no valid form for the API
   */
  WebhookMessage toMessage(String token, String link) {
    boolean gitlab = settings.provider() == Provider.GITLAB;
    String context =
        settings.context().isEmpty() ? "skep/" + source.meta().name() : settings.context();
    Tree body =
        new JsonObjectBuilder()
            .put("state", Tree.of(state()))
            .put(gitlab ? "name" : "context", Tree.of(context))
            .put(
                "description",
                Tree.of(Strings.truncate(status.description(), MAX_DESCRIPTION_LENGTH)))
            .putIfNotEmpty("target_url", Tree.of(link))
            .build();
    URI url = url();
    return new WebhookMessage(
        url.getScheme() + "://" + url.getRawAuthority(),
        url,
        Map.of(
            "Authorization", (settings.provider() == Provider.GITEA ? "token " : "Bearer ") + token,
            "Content-Type", "application/json",
            "User-Agent", "skep"),
        JsonWriter.compact(body),
        settings.ca().isEmpty() ? source.spec().credentials().ca() : settings.ca());
  }

  /** A superseded commit has not succeeded, but Gitea counts a neutral state as success. */
  private String state() {
    boolean gitlab = settings.provider() == Provider.GITLAB;
    return switch (status.outcome()) {
      case PROGRESSING -> gitlab ? "running" : "pending";
      case CONVERGED -> "success";
      case SUPERSEDED -> gitlab ? "canceled" : "error";
      case ROLLED_BACK, FAILED, REJECTED, BLOCKED -> gitlab ? "failed" : "failure";
    };
  }

  private URI url() {
    Matcher parts = REPOSITORY.matcher(source.spec().url());
    if (!parts.matches()) {
      throw new IllegalArgumentException();
    }
    String origin =
        parts.group("origin") != null
            ? parts.group("origin")
            : "https://"
                + Objects.requireNonNullElse(parts.group("host"), parts.group("shortHost"));
    String path = parts.group("path");
    String configured = settings.apiUrl().replaceFirst("/+$", "");
    String statuses = "/statuses/" + status.commit();
    if (settings.provider() == Provider.GITLAB) {
      // A project can be in nested groups, so only the API's URL shows a relative URL root.
      String api = configured.isEmpty() ? origin + "/api/v4" : configured;
      String root = URI.create(api).getPath().replaceFirst("api/v4$", "").replaceFirst("^/", "");
      String project = path.startsWith(root) ? path.substring(root.length()) : path;
      return URI.create(api + "/projects/" + URLEncoder.encode(project, UTF_8) + statuses);
    }
    int owner = path.lastIndexOf('/', path.lastIndexOf('/') - 1) + 1;
    String derived =
        origin.matches("https://(ssh\\.|www\\.)?github\\.com")
            ? "https://api.github.com"
            : origin
                + "/"
                + path.substring(0, owner)
                + (settings.provider() == Provider.GITHUB ? "api/v3" : "api/v1");
    return URI.create(
        (configured.isEmpty() ? derived : configured)
            + "/repos/"
            + path.substring(owner)
            + statuses);
  }

  /** Interprets the status code of a response. Its body can quote the request, so it is unused. */
  DeliveryResult result(int code, String server) {
    DeliveryResult general = WebhookClient.result(code, server);
    String problem = general.problem();
    if (code == HttpURLConnection.HTTP_BAD_REQUEST && state().equals("running")) {
      // GitLab rejects a repeated state, which a new leader can send.
      return new DeliveryResult.Delivered();
    } else if (code == HttpURLConnection.HTTP_CONFLICT) {
      // GitLab is processing another status of the commit.
      return new DeliveryResult.Failed(problem);
    } else if (!(general instanceof DeliveryResult.Rejected) && !DENIALS.contains(code)) {
      return general;
    }
    String permission =
        switch (settings.provider()) {
          case GITHUB -> "write access to commit statuses";
          case GITLAB ->
              "the api scope and the Developer role, or Maintainer for a protected branch";
          case GITEA -> "the write:repository scope and write access to the repository";
        };
    String advice =
        "; the token in secret %s needs %s".formatted(source.spec().statusToken(), permission);
    if (code == HttpURLConnection.HTTP_UNAUTHORIZED || code == HttpURLConnection.HTTP_FORBIDDEN) {
      return new DeliveryResult.Rejected(problem + advice);
    }
    String text =
        "%s%s, and the server must be %s; otherwise, set provider or apiUrl under spec.reportStatus"
            .formatted(problem, advice, settings.provider().wireName());
    // A reverse proxy responds with 404 while the server behind it is down.
    return code == HttpURLConnection.HTTP_NOT_FOUND
        ? new DeliveryResult.Failed(text)
        : new DeliveryResult.Rejected(text);
  }
}
