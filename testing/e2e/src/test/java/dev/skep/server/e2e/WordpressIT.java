package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Repository;
import dev.skep.testbed.WebPageClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the unmodified {@code examples/wordpress} stack. */
class WordpressIT {
  private static final Path EXAMPLE = Repository.resolve("examples", "wordpress");
  private static final String ACCOUNT =
      "weblog_title=Bees&user_name=keeper&admin_password=honey&admin_password2=honey&pw_weak=on"
          + "&admin_email=keeper@example.org";

  /** An XML-RPC request that publishes a post. */
  private static final String POST =
      """
      <?xml version="1.0"?>
      <methodCall><methodName>wp.newPost</methodName><params>
      <param><value><int>1</int></value></param>
      <param><value><string>keeper</string></value></param>
      <param><value><string>honey</string></value></param>
      <param><value><struct>
      <member><name>post_title</name><value><string>First swarm</string></value></member>
      <member><name>post_status</name><value><string>publish</string></value></member>
      </struct></value></param>
      </params></methodCall>
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  @Test
  void postIsVisibleOnOtherHostAndSurvivesRedeploy() {
    RealCluster cluster = CLUSTER.get();
    Map<String, String> images =
        ExampleImages.WORDPRESS.publish(cluster.bed(), Repository.PACKAGES);
    skep(cluster.host(1), "node", "update", "--label-add", "storage=yes", "node-2").orThrow();
    apply(cluster, images);

    assertThat(page(cluster, 1, "/wp-admin/install.php?step=2").post(ACCOUNT))
        .hasValueSatisfying(response -> assertThat(response).contains("Success!"));
    assertThat(page(cluster, 1, "/xmlrpc.php").post(POST))
        .hasValueSatisfying(response -> assertThat(response).doesNotContain("fault"));
    awaitPost(cluster);

    List<String> before = containers(cluster.host(2), "wordpress_db");
    skep(cluster.host(1), "delete", "wordpress").orThrow();
    apply(cluster, images);
    assertThat(containers(cluster.host(2), "wordpress_db")).doesNotContainAnyElementsOf(before);
    awaitPost(cluster);
  }

  private static void apply(RealCluster cluster, Map<String, String> images) {
    String stack = EXAMPLE.resolve("stack.yml").toString();
    skep(cluster.host(1), images, "apply", "-f", stack, "--wait").orThrow();
  }

  private static WebPageClient page(RealCluster cluster, int host, String path) {
    return WebPageClient.of(cluster.host(host), 8080, path);
  }

  private static void awaitPost(RealCluster cluster) {
    WebPageClient home = page(cluster, 3, "/");
    cluster.await(
        "the post", () -> home.read().filter(text -> text.contains("First swarm")).isPresent());
  }
}
