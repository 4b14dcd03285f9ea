package dev.skep.server.leader.git;

import dev.skep.api.model.GitSourceSpec;
import dev.skep.server.GitServer;
import dev.skep.server.httpclient.HttpProxyContract;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GitHttpProxyIT extends HttpProxyContract {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fetchesAPrivateRepository(boolean tls, @TempDir Path directory) throws Exception {
    try (GitServer server = new GitServer(directory)) {
      GitServer.Repository repository = server.create("shop");
      repository.write("compose.yml", "name: shop").push("Add the stack");
      server.requireLogin("git", "s3cret");
      String url = tls ? repository.httpsUrl() : repository.httpUrl();
      String ca = tls ? Files.readString(server.certificate()) : "";

      check((settings, host) -> {
        GitSourceSpec spec = GitSourceSpec.of(url.replace("127.0.0.1", host), "shop");
        GitRemote remote =
            new GitRemote(spec.withCredentials(spec.credentials().withCa(ca)), "s3cret", "");
        try {
          return new GitClient(settings).fetch(remote, spec.ref(), _ -> "");
        } catch (GitException e) {
          return e.problem();
        }
      });
    }
  }
}
