package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.Access;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.wire.compose.GitSourceSpecs;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import java.net.URL;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GitSourceDocumentTest {
  private static final String URL = "url: 'https://git.example/a.git'";

  private static ReadResult read(String spec) {
    String text =
        "apiVersion: skep.dev/v1\nkind: GitSource\nmetadata: {name: prod}\nspec: {" + spec + "}\n";
    Inputs inputs = Inputs.none();
    return ApplySetReader.read(
        List.of(new ManifestFile("a.yml", text, "/git/a.yml", false)),
        inputs,
        inputs,
        new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static GitSourceSpec spec(String spec) {
    return switch (read(spec)) {
      case ReadResult.Accepted accepted ->
          accepted.state().all(DesiredGitSource.class).getFirst().spec();
      case ReadResult.Rejected rejected -> throw new AssertionError(rejected.problems().toString());
    };
  }

  private static String errors(String spec) {
    ReadResult result = read(spec);
    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
    return result.problems().toString();
  }

  @Test
  void onlyUrlIsRequired() {
    assertThat(spec(URL)).isEqualTo(GitSourceSpec.of("https://git.example/a.git", "prod"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "git@git.example:org/a.git",
        "git.example:/srv/a",
        "ssh://git@git.example:2222/a",
        "ssh://git@[::1]/a",
        "ssh://[::1]:22/a"
      })
  void acceptsSshUrls(String url) {
    assertThat(spec("url: '" + url + "'").usesSsh()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://hunter2@git.example/a",
        "https://u:hunter2@git.example/a",
        "ssh://u:hunter2@git.example/a",
        "u:hunter2@git.example:a"
      })
  void rejectsCredentialsInUrlWithoutQuotingThem(String url) {
    assertThat(errors("url: '" + url + "'"))
        .contains("must not contain a password")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/srv/a.git",
        "file:///srv/a.git",
        "file:/srv/a.git",
        "git://git.example/a",
        "ext::sh",
        "-o:a",
        "https://git.example",
        "https:/git.example/a",
        "https://git.example/a?token=x"
      })
  void rejectsOtherUrls(String url) {
    assertThat(errors("url: '" + url + "'")).contains("'url' must have the form");
  }

  @Test
  void readsOneRef() {
    String commit = "ab".repeat(20);
    assertThat(spec(URL + ", ref: {branch: rel/1}").ref()).isEqualTo("refs/heads/rel/1");
    assertThat(spec(URL + ", ref: {tag: v1}").ref()).isEqualTo("refs/tags/v1");
    assertThat(spec(URL + ", ref: {commit: " + commit + "}").ref()).isEqualTo(commit);
    assertThat(errors(URL + ", ref: {commit: abcdef1}")).contains("full commit ID");
    assertThat(errors(URL + ", ref: {branch: a, tag: b}")).contains("only one of");
  }

  @Test
  void pathStaysInsideRepository() {
    assertThat(spec(URL + ", path: ./a//b/").path()).isEqualTo("a/b");
    assertThat(errors(URL + ", path: a/../..")).contains("must not contain '..'");
  }

  @Test
  void stackPatternsNeverGrantAdminRole() {
    assertThat(spec(URL + ", stacks: [shop]").access()).isEqualTo(Access.deployer(List.of("shop")));
    assertThat(errors(URL + ", stacks: []")).contains("stack patterns");
    assertThat(errors(URL + ", stacks: null")).contains("stack");
    assertThat(errors(URL + ", role: admin, stacks: [shop]")).contains("only to the deployer role");
  }

  @Test
  void rejectsSettingsThatCannotWork() {
    assertThat(errors(URL + ", interval: 1ms")).contains("between 1s and 24h");
    assertThat(errors(URL + ", credentials: {sshKey: key}"))
        .contains("cannot be used with an HTTP URL");
    assertThat(errors(URL + ", credentials: {token: 'hunter2!'}"))
        .contains("name of a secret")
        .doesNotContain("hunter2");
  }

  @Test
  void limitsDeployerToDomains() {
    GitSourceSpec spec = spec(URL + ", stacks: [shop], domains: ['*.example.com']");

    assertThat(spec.access().domains()).containsExactly("*.example.com");
    assertThat(GitSourceSpecs.toTree(spec).at("domains").strings())
        .containsExactly("*.example.com");
    assertThat(errors(URL + ", domains: [a.test]")).contains("only to the deployer role");
  }
}
