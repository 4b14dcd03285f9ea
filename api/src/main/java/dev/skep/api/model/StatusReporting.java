package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * How a Git source reports the outcomes of its commits to the Git server.
 *
 * @param token the name of the secret with the API token, or empty for that of the credentials
 * @param apiUrl the base URL of the server's API, or empty to derive it from the repository's URL
 * @param context the name of the status, or empty for {@code skep/SOURCE}
 * @param ca the PEM-encoded CA certificates that verify the API, or empty for those of the
 *     credentials
 */
@Withers
public record StatusReporting(
    Provider provider, String token, String apiUrl, String context, String ca)
    implements StatusReportingBuilder.With {
  public StatusReporting {
    token = Immutable.string(token);
    apiUrl = Immutable.string(apiUrl);
    context = Immutable.string(context);
    ca = Immutable.string(ca);
  }

  /** The kinds of Git server. */
  public enum Provider {
    GITHUB,
    GITLAB,
    /** Gitea, or Forgejo, which has the same API. */
    GITEA;

    /** Returns the name in manifests. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the provider that the host of a repository's URL suggests, by default Gitea. */
    public static Provider guess(String url) {
      String host =
          url.replaceFirst("^\\w+://", "").replaceFirst("^[^/]*@", "").split("[:/]", 2)[0];
      return Stream.of(values())
          .filter(it -> host.toLowerCase(Locale.ROOT).contains(it.wireName()))
          .findFirst()
          .orElse(GITEA);
    }
  }
}
