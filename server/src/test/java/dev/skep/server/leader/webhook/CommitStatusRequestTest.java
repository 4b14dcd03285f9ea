package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.model.StatusReporting.Provider;
import dev.skep.api.wire.json.JsonReader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the requests with the formats in the REST API references of GitHub and GitLab. */
class CommitStatusRequestTest {
  private static CommitStatusRequest request(
      String url, Provider provider, String api, RolloutOutcome outcome, String cause) {
    StatusReporting settings = new StatusReporting(provider, "api", api, "", "");
    GitSource source =
        GitSource.of(
            Metadata.of(new Id(1, 1), "prod", Map.of()),
            GitSourceSpec.of(url, "prod").withReportStatus(settings));
    return new CommitStatusRequest(source, settings, new CommitStatus("abc", 1, outcome, cause));
  }

  @ParameterizedTest
  @CsvSource({
    "https://github.com/acme/shop.git, '', https://api.github.com/repos/acme/shop",
    "git@github.com:acme/shop.git, '', https://api.github.com/repos/acme/shop",
    "ssh://git@ssh.github.com:443/acme/shop.git, '', https://api.github.com/repos/acme/shop",
    "https://github.acme.test/acme/shop/, '', https://github.acme.test/api/v3/repos/acme/shop",
    "git@gitlab.com:acme/ops/shop.git, '', https://gitlab.com/api/v4/projects/acme%2Fops%2Fshop",
    "https://gitlab.test/code/acme/shop.git, https://gitlab.test/code/api/v4/, https://gitlab.test/code/api/v4/projects/acme%2Fshop",
    "http://git.test:3000/sub/acme/gitlab.git, '', http://git.test:3000/sub/api/v1/repos/acme/gitlab",
    "ssh://git@git.test:2222/acme/shop.git, '', https://git.test/api/v1/repos/acme/shop"
  })
  void urlFollowsFromTheRepository(String url, String api, String expected) {
    assertThat(
            request(url, Provider.guess(url), api, RolloutOutcome.CONVERGED, "")
                .toMessage("t", "")
                .url())
        .hasToString(expected + "/statuses/abc");
  }

  @ParameterizedTest
  @CsvSource({
    "PROGRESSING, pending, running",
    "CONVERGED, success, success",
    "SUPERSEDED, error, canceled",
    "ROLLED_BACK, failure, failed",
    "FAILED, failure, failed",
    "REJECTED, failure, failed",
    "BLOCKED, failure, failed"
  })
  void bodyHasTheFieldsOfEachProvider(RolloutOutcome outcome, String github, String gitlab) {
    for (Provider provider : List.of(Provider.GITHUB, Provider.GITLAB)) {
      WebhookMessage message =
          request("https://git.test/a/b", provider, "", outcome, "x".repeat(200))
              .toMessage("t", "https://skep.test/");
      Map<String, String> body = JsonReader.read(message.body()).stringMap();

      assertThat(message.headers()).containsEntry("Authorization", "Bearer t");
      assertThat(body)
          .hasSize(4)
          .containsEntry("state", provider == Provider.GITHUB ? github : gitlab)
          .containsEntry(provider == Provider.GITHUB ? "context" : "name", "skep/prod")
          .containsEntry("target_url", "https://skep.test/");
      assertThat(body.get("description")).hasSize(140);
    }
  }

  @Test
  void gitLabsRejectionOfARepeatedRunningStateIsASuccess() {
    String url = "https://git.test/a/b";

    assertThat(
            request(url, Provider.GITLAB, "", RolloutOutcome.PROGRESSING, "")
                .result(400, "it")
                .problem())
        .isEmpty();
    assertThat(
            request(url, Provider.GITLAB, "", RolloutOutcome.FAILED, "")
                .result(400, "it")
                .problem())
        .isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "401, true",
    "403, true",
    "404, true",
    "301, false",
    "409, false",
    "429, false",
    "503, false"
  })
  void onlyADenialAdvisesThePermission(int code, boolean advised) {
    CommitStatusRequest request =
        request("https://git.test/a/b", Provider.GITEA, "", RolloutOutcome.CONVERGED, "");

    assertThat(request.result(code, "it").problem().contains("write:repository"))
        .isEqualTo(advised);
  }
}
