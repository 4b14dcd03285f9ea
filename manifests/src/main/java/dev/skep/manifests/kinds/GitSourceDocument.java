package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.tree.Fields;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads GitSource documents. Referenced secrets are not checked until the source is polled. */
record GitSourceDocument(Fields spec) {
  private static final String HOST = "(\\w[\\w.-]*|\\[[0-9a-fA-F:]+])";
  private static final String USER = "(\\w[\\w.+-]*@)?";
  private static final String PORT = "(:\\d{1,5})?";
  private static final String PATH = "[^\\s?#]+";

  /** Keeps a scheme from being read as a host. JGit treats {@code file:/path} as a local path. */
  private static final String NO_SCHEME = "(?!(?i:file|https?|ssh):)";

  /** Matches HTTP, HTTPS and SSH URLs, and Git's short form {@code user@host:path}. */
  private static final Pattern URL =
      Pattern.compile(
          String.join(
              "|",
              "https?://" + HOST + PORT + "/" + PATH,
              "ssh://" + USER + HOST + PORT + "/" + PATH,
              NO_SCHEME + USER + HOST + ":(?![/:]/|:)" + PATH));

  private static final Pattern URL_WITH_CREDENTIALS =
      Pattern.compile("https?://[^/]*@.*|ssh://[^/]*:[^/]*@.*|[^/@]*:[^/]*@.*");

  private static final Duration MIN_DURATION = Duration.ofSeconds(1);
  private static final Duration MAX_DURATION = Duration.ofHours(24);

  /** Maximum size of the spec in characters of JSON. Every status change stores it again. */
  private static final int MAX_SPEC_LENGTH = 128 * 1024;

  static DesiredGitSource read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    if (JsonWriter.compact(document.spec().mapping()).length() > MAX_SPEC_LENGTH) {
      document.reject("'spec' is longer than " + MAX_SPEC_LENGTH + " characters of JSON");
    }
    return new DesiredGitSource(
        document.name(),
        document.labels(),
        new GitSourceDocument(document.spec()).read(document.name()));
  }

  private GitSourceSpec read(String name) {
    GitSourceSpec defaults = GitSourceSpec.of(url(), name);
    if (!spec.text("set").isEmpty()) {
      NameRules.validateObjectName(spec.text("set"))
          .ifPresent(problem -> spec.reject("set", "invalid set: " + problem));
    }
    return new GitSourceSpec(
        defaults.url(),
        ref(),
        path(),
        duration("interval", defaults.interval()),
        duration("timeout", defaults.timeout()),
        spec.isSet("prune"),
        spec.isSet("suspend"),
        spec.isSet("selfHeal"),
        spec.text("set", name),
        spec.pairs("variables"),
        spec.texts("profiles"),
        spec.text("relativeMounts"),
        spec.text("resolveImage", defaults.resolveImage()),
        // An empty list must not fall back to the admin role.
        AccessFields.read(spec, spec.mapping().get("stacks").isPresent() ? "deployer" : "admin"),
        credentials(defaults),
        spec.texts("allowedSigners"),
        spec.text("webhookSecret"),
        reportStatus(defaults));
  }

  private @Nullable StatusReporting reportStatus(GitSourceSpec source) {
    if (spec.mapping().get("reportStatus").isEmpty()) {
      return null;
    }
    Fields fields = spec.within("reportStatus");
    if (fields.text("token", spec.within("credentials").text("token")).isEmpty()) {
      spec.reject(
          "reportStatus",
          "'reportStatus' requires 'token', the name of a secret with an API token");
    } else if (fields.text("apiUrl", source.url()).startsWith("http://")
        && !(fields.text("token").isEmpty() && source.url().startsWith("http://"))) {
      spec.problems()
          .warning(
              spec.at("reportStatus"), "the API token is sent unencrypted; use an https:// URL");
    }
    NotificationDocument.checkCa(fields);
    String provider =
        fields.text("provider", StatusReporting.Provider.guess(source.url()).wireName());
    return new StatusReporting(
        StatusReporting.Provider.valueOf(provider.toUpperCase(Locale.ROOT)),
        fields.text("token"),
        fields.text("apiUrl"),
        fields.text("context"),
        fields.text("ca"));
  }

  /** The errors do not quote the URL, because it may contain a token. */
  private String url() {
    String url = spec.text("url");
    if (URL_WITH_CREDENTIALS.matcher(url).matches()) {
      spec.reject(
          "url",
          "'url' must not contain a password or token, or a user name for HTTP; remove it, and use"
              + " 'credentials' instead");
    } else if (!URL.matcher(url).matches()) {
      spec.reject(
          "url",
          "'url' must have the form https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH");
    }
    return url;
  }

  private String ref() {
    Fields ref = spec.within("ref");
    if (!ref.text("branch").isEmpty()) {
      return GitSourceSpec.BRANCH_PREFIX + ref.text("branch");
    } else if (!ref.text("tag").isEmpty()) {
      return GitSourceSpec.TAG_PREFIX + ref.text("tag");
    }
    return ref.text("commit").isEmpty() ? GitSourceSpec.DEFAULT_BRANCH : ref.text("commit");
  }

  private String path() {
    if (List.of(spec.text("path").split("/")).contains("..")) {
      spec.reject("path", "'path' must not contain '..'; it is relative to the repository's root");
    }
    return UnixPath.clean(spec.text("path")).substring(1);
  }

  private Duration duration(String key, Duration defaultValue) {
    Duration value = spec.duration(key).orElse(defaultValue);
    if (value.compareTo(MIN_DURATION) < 0 || value.compareTo(MAX_DURATION) > 0) {
      spec.reject(key, "'" + key + "' must be between 1s and 24h");
    }
    return value;
  }

  private GitSourceSpec.Credentials credentials(GitSourceSpec source) {
    Fields fields = spec.within("credentials");
    List<String> unused =
        source.usesSsh() ? List.of("username", "token", "ca") : List.of("sshKey", "knownHosts");
    for (String key : unused) {
      if (!fields.text(key).isEmpty()) {
        fields.reject(
            key,
            "'%s' cannot be used with an %s URL; remove it or change 'url'"
                .formatted(key, source.usesSsh() ? "SSH" : "HTTP"));
      }
    }
    NotificationDocument.checkCa(fields);
    if (source.url().startsWith("http://") && !fields.text("token").isEmpty()) {
      spec.problems().warning(spec.at("url"), "the token is sent unencrypted; use an https:// URL");
    }
    return new GitSourceSpec.Credentials(
        fields.text("username"),
        fields.text("token"),
        fields.text("ca"),
        fields.text("sshKey"),
        fields.text("knownHosts").strip());
  }
}
