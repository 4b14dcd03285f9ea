package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostedHttpProxy;
import dev.skep.testbed.HostedPlugins;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a cluster on engines with {@code userns-remap}, {@code no-new-privileges}, {@code icc:
 * false}, their own name server, and a log plugin. The nodes reach other servers only through
 * Squid. The third node has other subordinate IDs than the first two.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class HardenedEnginesIT {
  private static final String SETTINGS =
      """
      "userns-remap": "nobody:nogroup", "no-new-privileges": true, "icc": false, "init": true,
      "userland-proxy": false, "dns": ["%s"], "dns-search": ["office.test"], "dns-opts": ["attempts:4"],
      """;

  /** Only the newer engine has this setting. */
  private static final String NETWORK_DEFAULTS =
      """
      "default-network-opts": {"bridge": {"com.docker.network.bridge.enable_icc": "false"}},
      """;

  private static final String NOTES =
      """
      services:
        db:
          image: IMAGE
          volumes: ["data:/data"]
          secrets: [{source: password, uid: "999", gid: "998", mode: 0400}]
          deploy: {placement: {constraints: [node.labels.notes == yes]}}
        agent:
          image: IMAGE
          userns_mode: host
          dns_opt: ["ndots:2"]
          secrets: [{source: password, uid: "999", gid: "998", mode: 0400}]
        site:
          image: IMAGE
          volumes: ["./site:/site:ro", "./uploads:/uploads"]
          deploy: {placement: {constraints: [node.hostname == node-1]}}
      x-skep: {relative_mounts: volume}
      volumes: {data: {}}
      secrets: {password: {external: true}}
      """;

  /** Serves a Git repository with one config, and accepts notifications. */
  private static final String WEB_SERVER =
      """
      cd "$0"; mkdir -p www/cgi-bin; git init -q -b main cluster; cd cluster
      echo '{apiVersion: skep.dev/v1, kind: Config, metadata: {name: from-git}, spec: {content: x}}' >config.yml
      git add .; git -c user.name=test -c user.email=test@outside.test commit -qm first; cd ../www
      printf '#!/bin/sh\\nGIT_PROJECT_ROOT=%s GIT_HTTP_EXPORT_ALL=1 git http-backend\\n' "$0" >cgi-bin/git
      printf '#!/bin/sh\\nhead -c $CONTENT_LENGTH >&2; echo Content-Length: 0; echo\\n' >cgi-bin/hook
      chmod +x cgi-bin/*; exec busybox httpd -f
      """;

  @TempDir private static Path directory;
  private static RealCluster cluster;
  private static Host outside;
  private static HostedHttpProxy squid;
  private static RouteFixture routes;

  @BeforeAll
  static void startCluster() throws IOException {
    Prerequisites.requireRoot("a test bed");
    Prerequisites.ensureForHardenedEngines();
    // The remapped root user must be able to reach the engines' data.
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(3)
            .engines(Engines.MIXED)
            .registry(true)
            .start();
    cluster = RealCluster.uninitialized(bed);
    outside = bed.registry().orElseThrow().host();
    outside
        .exec("sh", "-c", "echo $0 outside.test wiki.office.test >>/etc/hosts", outside.address())
        .orThrow();
    outside
        .exec("sh", "-c", "echo $0 shop.example.com >>/etc/hosts", bed.host(3).address())
        .orThrow();
    squid = HostedHttpProxy.start(outside, bed.hosts());
    outside.start(ProcessSpec.of("dns", "dnsmasq", "--no-daemon", "--no-resolv", "--local=/#/"));
    for (Host host : bed.hosts()) {
      host.setEnvironment(squid.environment());
      harden(host, host.name().equals("node-3") ? 300_000 : 200_000);
    }
    cluster.form(bed.hosts());
    routes = new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90));

    skepWithInput("example", cluster.host(1), "secret", "create", "password", "-").orThrow();
    Files.createDirectory(cluster.host(1).directory().resolve("site"));
    routes.write("site/index.html", "site");
    Path uploads = Files.createDirectory(cluster.host(1).directory().resolve("uploads"));
    Files.setAttribute(Files.createFile(uploads.resolve("logo")), "unix:uid", 999);
    run("node update --label-add notes=yes node-1");
    apply("notes", NOTES, "--wait");
    run("node update --label-add notes=yes node-2");
    run("node update --label-add notes=yes node-3");
    exec("notes_db", "echo saved >/data/file; chown -R 999:998 /data");
  }

  private static void harden(Host host, int firstId) throws IOException {
    remap(host, firstId, "");
    new HostedPlugins(host).install("audit", "logdriver");
    remap(host, firstId, "\"log-driver\": \"audit\",");
  }

  private static void remap(Host host, int firstId, String otherSettings) {
    String script = "printf \"%s:$0:65536\\n\" nobody nogroup | tee /etc/subuid >/etc/subgid";
    host.exec("sh", "-c", script, String.valueOf(firstId)).orThrow();
    host.configureEngine(
        SETTINGS.formatted(outside.address())
            + (host.name().equals("node-2") ? NETWORK_DEFAULTS : "")
            + otherSettings);
  }

  @AfterAll
  static void stopCluster() {
    try (RealCluster _ = cluster;
        RouteFixture _ = routes) {
      // Either is null if the setup has failed.
    }
  }

  private static ExecResult cli(String command) {
    return routes.skep(command.split(" "));
  }

  private static String run(String command) {
    return cli(command).orThrow().stdout();
  }

  private static void apply(String stack, String text, String... flags) {
    routes.apply(stack, text.replace("IMAGE", cluster.image("skep/web:1")), flags).orThrow();
  }

  private static void applyManifest(String kind, String spec) {
    String text = "{apiVersion: skep.dev/v1, kind: %s, metadata: {name: outside}, spec: {%s}}";
    run("apply -f " + routes.write("manifest.yml", text.formatted(kind, spec)));
  }

  private static String exec(String service, String script) {
    cluster.await("a task of " + service, () -> cli("exec " + service + " -- true").succeeded());
    return routes.skep("exec", service, "--", "sh", "-ec", script).orThrow().text();
  }

  private static void awaitOutput(String command, String text) {
    try {
      cluster.await(text + " in " + command, () -> cli(command).stdout().contains(text));
    } catch (AssertionError e) {
      throw new AssertionError(cli(command).stdout(), e);
    }
  }

  private static void awaitProxied(String request) {
    cluster.await(request, () -> squid.requests().stream().anyMatch(it -> it.startsWith(request)));
  }

  private static void assertDataIsIntact() {
    assertThat(exec("notes_db", "cat /data/file; stat -c %u:%g /data /data/file"))
        .isEqualTo("saved\n999:998\n999:998");
  }

  @Test
  @Order(1)
  void tutorialStackServesItsPortAndARoute() throws IOException {
    String stack =
        Files.readString(Repository.resolve("docs/getting-started.md"))
            .replaceFirst("(?s).*?cat > compose.yml <<'EOF'\n(.*?)EOF.*", "$1")
            .replace("busybox:1.37", "IMAGE\n    x-skep: {routes: [\"shop.example.com:80\"]}");

    apply("hello", stack, "--wait");

    routes.awaitOnAllNodes(
        RouteFixture.SHOP, reply -> reply.body().contains("Hello from version 1"));
    for (Host node : routes.nodes()) {
      assertThat(outside.exec("curl", "-sS", node.address() + ":8080").orThrow().text())
          .isEqualTo("Hello from version 1");
      assertThat(run("describe node " + node.name())).doesNotContain("Engine's setting");
    }
  }

  @Test
  @Order(2)
  void filesHaveTheRequestedOwnersInTheContainer() {
    for (String service : List.of("notes_db", "notes_agent")) {
      assertThat(exec(service, "stat -c %u:%g /run/secrets/password")).isEqualTo("999:998");
    }
    assertThat(exec("notes_site", "stat -c %u:%g /site /site/index.html")).isEqualTo("0:0\n0:0");
    assertThat(exec("notes_site", "stat -c %u:%g /uploads /uploads/logo")).isEqualTo("0:0\n999:0");

    run("cp " + routes.write("copied", "text") + " notes_db:/copied");
    assertThat(exec("notes_db", "stat -c %u:%g /copied")).isEqualTo("0:0");
  }

  @Test
  @Order(3)
  void tasksUseTheDnsSettingsOfTheEngine() {
    for (String service : List.of("notes_db", "notes_agent")) {
      assertThat(exec(service, "nslookup -type=a wiki.office.test; cat /etc/resolv.conf"))
          .contains("Address: " + outside.address(), "search office.test");
      assertThat(exec(service, "wget -qO- http://site/")).startsWith("web:1");
    }
    assertThat(exec("notes_db", "cat /etc/resolv.conf")).contains("attempts:4");
  }

  @Test
  @Order(4)
  void logsReachThePluginAndRemainReadable() {
    exec("notes_db", "echo audited >/proc/1/fd/1");

    awaitOutput("logs notes_db", "audited");
    HostedPlugins plugins = new HostedPlugins(cluster.host(1));
    cluster.await("the log entry", () -> plugins.hasLogged("audited"));
  }

  @Test
  @Order(5)
  void volumeMovesOnlyToANodeWithTheSameMapping() {
    assertThat(cli("volume move notes_data node-3").stderr()).contains("userns-remap");

    run("volume move notes_data node-2");

    assertDataIsIntact();
    assertThat(containers(cluster.host(2), "notes_db")).hasSize(1);
  }

  @Test
  @Order(6)
  void backupIsRestoredOnlyOnANodeWithTheSameMapping() {
    startS3Server();
    applyManifest(
        "Backup",
        """
        volumes: [notes_data], image: "%s", repository: {url: "s3:http://outside.test:8333/backups",
          secrets: {password: password, accessKeyId: password, secretAccessKey: password}}
        """
            .formatted(
                ExampleImages.BACKUP
                    .publish(cluster.bed(), Repository.PACKAGES)
                    .get("RESTIC_IMAGE")));

    assertThat(cli("backup run --wait outside").orThrow().stderr())
        .doesNotContain("capture failed");
    awaitProxied("200 PUT http://outside.test:8333/backups/snapshots/");
    exec("notes_db", "echo later >/data/file");

    assertThat(cli("volume restore --from notes_data --node node-3 other").stderr())
        .contains("userns-remap", "200000.200000 in the snapshot");
    run("volume restore notes_data");
    assertDataIsIntact();
  }

  private static void startS3Server() {
    outside.start(
        ProcessSpec.of(
                "s3",
                Prerequisites.seaweedFs().toString(),
                "server",
                "-s3",
                "-dir=" + outside.directory(),
                "-ip=" + outside.address(),
                "-master.volumeSizeLimitMB=256",
                "-volume.max=30")
            .env("AWS_ACCESS_KEY_ID", "example")
            .env("AWS_SECRET_ACCESS_KEY", "example"));
    cluster.await("the S3 server", () -> outside.exec("ss", "-ltn").stdout().contains(":8333"));
  }

  @Test
  @Order(7)
  void switchoverKeepsTheOwners() {
    cli("volume rm --force --node node-1 notes_data");
    apply(
        "notes", NOTES.replace("  db:\n", "  db:\n    x-skep: {standby: {every: 1m}}\n"), "--wait");

    cluster.await("the switchover", () -> cli("volume switchover notes_data").succeeded());

    assertDataIsIntact();
    assertThat(containers(cluster.host(1), "notes_db")).hasSize(1);
  }

  @Test
  @Order(8)
  void schedulerFollowsThePluginsOfEachNode() throws IOException {
    apply(
        "files",
        """
        services:
          managed: {image: IMAGE, volumes: ["managed:/files"], logging: {driver: "audit:latest"}}
          legacy: {image: IMAGE, volumes: ["legacy:/files"]}
        volumes: {managed: {driver: acme/shared}, legacy: {driver: nas}}
        """);
    awaitOutput("describe service files_managed", "3 are missing plugin Volume/acme/shared");

    new HostedPlugins(cluster.host(1)).startLegacy("nas");
    new HostedPlugins(cluster.host(2)).install("acme/shared", "volumedriver");

    exec("files_managed", "touch /files/a");
    exec("files_legacy", "touch /files/a");

    run("service scale files_managed=0");
    cluster.await("the task to stop", () -> containers(cluster.host(2), "files_managed").isEmpty());
    cluster.host(2).docker("plugin", "disable", "--force", "acme/shared").orThrow();
    run("service scale --detach files_managed=1");
    awaitOutput("service ps --no-trunc files_managed", "install or enable it");
  }

  @Test
  @Order(9)
  void nodeFollowsTheChangedSettingsOfItsEngine() {
    Host node = cluster.host(3);
    node.docker("plugin", "disable", "--force", "audit").orThrow();
    awaitOutput("status", "'log-driver'");

    remap(node, 400_000, "\"ip\": \"127.0.0.1\",");

    awaitOutput("status", "setting 'ip'");
    assertThat(cli("status").stdout()).doesNotContain("'log-driver'");
    routes.awaitOnAllNodes(RouteFixture.SHOP, _ -> true);
    awaitOutput("status", "EngineSetting");
  }

  @Test
  @Order(10)
  void onlyRequestsToOtherServersUseTheProxy() {
    outside.start(ProcessSpec.of("web", "sh", "-ec", WEB_SERVER, outside.directory().toString()));
    cluster.await("the web server", () -> outside.exec("ss", "-ltn").stdout().contains(":80 "));

    applyManifest("Notification", "url: \"http://outside.test/cgi-bin/hook\"");
    applyManifest(
        "GitSource", "url: \"http://outside.test/cgi-bin/git/cluster\", ref: {branch: main}");

    awaitOutput("config ls", "from-git");
    awaitProxied("200 GET http://outside.test/cgi-bin/git/");
    awaitProxied("200 POST http://outside.test/cgi-bin/hook");
    // Squid logs a tunnel when it ends.
    routes.nodes().forEach(node -> cluster.daemon(node).kill());
    awaitProxied("200 CONNECT " + outside.address() + ":14000");
    assertThat(squid.requests())
        .filteredOn(request -> !request.contains("error:"))
        .allMatch(request ->
            request.contains("outside.test")
                // The leader checks a route from outside before it orders the certificate.
                || request.contains("shop.example.com")
                || request.contains(outside.address()));
  }
}
