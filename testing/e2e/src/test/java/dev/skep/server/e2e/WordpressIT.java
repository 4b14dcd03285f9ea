package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.WebPageClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the unmodified {@code examples/wordpress} stack with standby copies. */
class WordpressIT {
  private static final Path EXAMPLE = Repository.resolve("examples", "wordpress");
  private static final String ACCOUNT =
      "weblog_title=Bees&user_name=keeper&admin_password=honey&admin_password2=honey&pw_weak=on"
          + "&admin_email=keeper@example.org";

  private static final String STANDBY =
      """
      services:
        blog: {x-skep: {standby: {every: 15s}}}
        db: {x-skep: {standby: {every: 15s}}}
      """;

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

  /** An XML-RPC request that uploads a file with the content "nectar". */
  private static final String UPLOAD =
      """
      <?xml version="1.0"?>
      <methodCall><methodName>wp.uploadFile</methodName><params>
      <param><value><int>1</int></value></param>
      <param><value><string>keeper</string></value></param>
      <param><value><string>honey</string></value></param>
      <param><value><struct>
      <member><name>name</name><value><string>harvest.txt</string></value></member>
      <member><name>type</name><value><string>text/plain</string></value></member>
      <member><name>bits</name><value><base64>bmVjdGFy</base64></value></member>
      </struct></value></param>
      </params></methodCall>
      """;

  private static final Pattern UPLOAD_PATH = Pattern.compile("/wp-content/uploads/[\\w/]+\\.txt");

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private final RealCluster cluster = CLUSTER.get();
  private final Host manager = cluster.host(1);

  @Test
  void twoReplicasKeepPostsAndUploadsThroughUpdateDrainFailoverAndRedeploy() throws IOException {
    Map<String, String> images =
        ExampleImages.WORDPRESS.publish(cluster.bed(), Repository.PACKAGES);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    cli("node update --availability=drain " + manager.name());
    apply(images);
    assertThat(page("/wp-admin/install.php?step=2").post(ACCOUNT))
        .hasValueSatisfying(response -> assertThat(response).contains("Success!"));
    assertThat(page("/xmlrpc.php").post(POST))
        .hasValueSatisfying(response -> assertThat(response).doesNotContain("fault"));
    String response = page("/xmlrpc.php").post(UPLOAD).orElseThrow();
    String upload =
        UPLOAD_PATH
            .matcher(response)
            .results()
            .map(MatchResult::group)
            .findFirst()
            .orElseThrow(() -> new AssertionError(response));
    StandbyVolume files = new StandbyVolume(cluster, manager, "wordpress_uploads");
    StandbyVolume posts = new StandbyVolume(cluster, manager, "wordpress_posts");
    files.awaitRoundAfter(Instant.MIN);
    posts.awaitRoundAfter(Instant.MIN);
    Host first = files.primary();
    Host second = files.standby();
    awaitContent(first, upload);

    List<String> before = containers(first, "wordpress_blog");
    cli("service update --force wordpress_blog");
    awaitContent(first, upload);
    assertThat(containers(first, "wordpress_blog")).doesNotContainAnyElementsOf(before);

    cli("node drain " + first.name());
    awaitContent(second, upload);
    cli("node update --availability=active " + first.name());
    Instant drained = Instant.now();
    files.awaitRoundAfter(drained);
    posts.awaitRoundAfter(drained);

    cluster.setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    second.killHard();
    cluster.await("the node to be down", () -> countNodes(manager, "Down") == 1);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    cli("volume failover --force wordpress_posts");
    cli("volume failover --force wordpress_uploads");
    awaitContent(first, upload);

    second.boot();
    cluster.startDaemon(second);
    cluster.await("the node to return", () -> countNodes(manager, "Ready") == 3);
    cli("delete wordpress");
    apply(images);
    awaitContent(first, upload);
  }

  private void cli(String command) {
    skep(manager, command.split(" ", -1)).orThrow();
  }

  private void apply(Map<String, String> images) throws IOException {
    String stack = EXAMPLE.resolve("stack.yml").toString();
    String standby =
        Files.writeString(manager.directory().resolve("standby.yml"), STANDBY).toString();
    skep(manager, images, "apply", "-f", stack, "-f", standby, "--wait").orThrow();
  }

  private WebPageClient page(String path) {
    return WebPageClient.of(manager, 8080, path);
  }

  /**
   * Waits until both replicas run on a host and have the upload, and the blog serves its content.
   */
  private void awaitContent(Host host, String upload) {
    cluster.await(
        "two replicas with the upload on " + host.name(),
        () -> {
          List<String> replicas = containers(host, "wordpress_blog");
          return replicas.size() == 2
              && replicas.stream()
                  .map(it -> host.docker("exec", it, "cat", "/var/www/html" + upload))
                  .allMatch(it -> it.succeeded() && it.text().equals("nectar"));
        });
    cluster.await(
        "the post and the upload",
        () ->
            page("/").read().filter(text -> text.contains("First swarm")).isPresent()
                && page(upload).read().filter("nectar"::equals).isPresent());
  }
}
