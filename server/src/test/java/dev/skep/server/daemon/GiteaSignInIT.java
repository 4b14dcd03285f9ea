package dev.skep.server.daemon;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;

/** Signs in with Gitea, which has no device flow. */
class GiteaSignInIT extends SignInScenario {
  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private GiteaServer gitea;

  @Override
  Map<String, Object> startProvider(String dashboard) throws IOException {
    gitea = new GiteaServer(directory, "https");
    gitea.createUser("bob");
    gitea.api("orgs", "--json", "{\"username\": \"ops\"}").orThrow();
    gitea.api("teams/1/members/bob", "-XPUT").orThrow();
    String client =
        """
        {"name": "skep", "confidential_client": false, "redirect_uris": ["%s", "%s"]}\
        """
            .formatted(dashboard, LOOPBACK);
    Tree created =
        JsonReader.read(gitea.api("user/applications/oauth2", "--json", client).orThrow().stdout());
    return Map.of(
        "issuer", gitea.url(),
        "clientId", created.at("client_id").text(),
        "scopes", List.of("email", "groups"));
  }

  @Override
  void setAvailable(boolean available) throws IOException {
    if (available) {
      gitea.start();
    } else {
      gitea.close();
    }
  }

  @Override
  void rotateKey() throws IOException {
    gitea.close();
    Files.delete(directory.resolve("data/jwt/private.pem"));
    gitea.start();
  }

  @Override
  void leaveGroup() {
    gitea.api("orgs/ops/members/bob", "-XDELETE").orThrow();
  }

  @Override
  void disableUser() {
    gitea
        .api(
            "admin/users/bob",
            "-XPATCH",
            "--json",
            "{\"login_name\": \"bob\", \"prohibit_login\": true}")
        .orThrow();
  }
}
