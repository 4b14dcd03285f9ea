package dev.skep.manifests.swarmimport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ImportDirectoryTest {
  private static final String SHOP =
      """
      services:
        web:
          image: nginx
          ports: ["8080:80"]
          environment: {PRICE: "3$$"}
          configs: [{source: site, target: /etc/site}]
        db:
          image: postgres:16
          volumes: ["data:/var/lib/postgresql/data"]
          secrets: [password]
          stop_grace_period: 1m
          deploy:
            placement: {constraints: [node.labels.disk == ssd]}
      configs: {site: {file: ./site.conf}}
      secrets: {password: {file: ./password}}
      volumes: {data: {}}
      """;

  private static String read(Map<String, Bytes> directory, String path) {
    Bytes content = directory.get(path);
    assertThat(content).as("%s in %s", path, directory.keySet()).isNotNull();
    return new String(Objects.requireNonNull(content).toArray(), StandardCharsets.UTF_8);
  }

  private static String report(FakeSwarm swarm) {
    return read(swarm.importDirectory(), ImportDirectory.REPORT);
  }

  private static final String CRON =
      """
      services:
        prune:
          image: tools
          deploy:
            replicas: 0
            labels:
              swarm.cronjob.enable: "true"
              swarm.cronjob.schedule: "%s"
              swarm.cronjob.skip-running: "true"
            restart_policy: {condition: on-failure, max_attempts: 3}
            placement: {constraints: [node.labels.disk == ssd]}
      """;

  @Test
  void convertsSwarmCronjobLabelsToAJob() {
    FakeSwarm swarm =
        new FakeSwarm().deploy("ops", CRON.formatted("CRON_TZ=Asia/Tokyo 0 30 4 * * ?"));

    assertThat(read(swarm.importDirectory(), "ops/stack.yml"))
        .contains("jobs:", "30 4 * * *", "Asia/Tokyo", "forbid", "retries: 3", "disk == ssd")
        .doesNotContain("swarm.cronjob", "deploy:");
    assertThat(report(swarm)).contains("Everything was imported", "ops_prune runs at");
  }

  @Test
  void keepsAServiceWhoseSwarmCronjobScheduleHasNoEquivalent() {
    FakeSwarm swarm = new FakeSwarm().deploy("ops", CRON.formatted("@every 10s"));

    assertThat(read(swarm.importDirectory(), "ops/stack.yml")).contains("swarm.cronjob.enable");
    assertThat(report(swarm)).contains("labels were not converted: invalid schedule");
  }

  @Test
  void writesStackAsIdiomaticComposeFile() {
    Map<String, Bytes> directory = new FakeSwarm().deploy("shop", SHOP).importDirectory();

    assertThat(directory).containsOnlyKeys("REPORT.md", "shop/stack.yml", "shop/configs/shop_site");
    assertThat(read(directory, "shop/configs/shop_site")).isEqualTo("this is /site.conf\n");
    assertThat(read(directory, "shop/stack.yml"))
        .isEqualTo(
            """
            services:
              db:
                image: postgres:16
                stop_grace_period: 1m
                volumes:
                  - data:/var/lib/postgresql/data
                secrets:
                  - password
                deploy:
                  placement:
                    constraints:
                      - "node.labels.disk == ssd"
              web:
                image: nginx
                environment:
                  PRICE: "3$$"
                configs:
                  - source: site
                    target: /etc/site
                ports:
                  - "8080:80"
            volumes:
              data: {}
            secrets:
              password:
                external: true
                name: shop_password
            configs:
              site:
                file: "./configs/shop_site"
            """);
  }

  @Test
  void outputDoesNotDependOnResponseOrder() {
    FakeSwarm swarm =
        new FakeSwarm()
            .deploy("shop", SHOP)
            .deploy("blog", "services: {web: {image: blog}, db: {image: db}}")
            .node("b", "{\"Availability\": \"drain\"}")
            .node("a", "{\"Availability\": \"drain\"}");
    assertThat(swarm.reversed().importDirectory()).isEqualTo(swarm.importDirectory());
  }

  @Test
  void groupsStandaloneServicesIntoOneStack() {
    FakeSwarm swarm =
        new FakeSwarm()
            .service(
                """
                {"Name": "whoami", "TaskTemplate": {
                  "ContainerSpec": {"Image": "whoami:1@sha256:aa"},
                  "Networks": [{"Target": "yard"}], "Runtime": "container"}}
                """)
            .network("{\"Id\": \"n1\", \"Name\": \"yard\", \"Driver\": \"overlay\"}");
    assertThat(read(swarm.importDirectory(), "single/stack.yml"))
        .isEqualTo(
            """
            services:
              whoami:
                image: whoami:1
                networks:
                  - yard
            networks:
              yard:
                external: true
            """);
    assertThat(report(swarm)).contains("- whoami is now named single_whoami");
  }

  @Test
  void writesResourcesOutsideStacksAsSeparateDocuments() {
    Map<String, Bytes> directory =
        new FakeSwarm()
            .network(
                """
                {"Name": "yard", "Driver": "overlay", "Attachable": true, "Labels": {"team": "a"},
                 "Options": {"com.docker.network.driver.overlay.vxlanid_list": "4097"},
                 "IPAM": {"Config": [{"Subnet": "10.20.0.0/16"}]}}
                """)
            .network("{\"Name\": \"ingress\", \"Driver\": \"overlay\", \"Ingress\": true}")
            .config("{\"Name\": \"motd\", \"Data\": \"aGk=\"}")
            .node("one", "{\"Availability\": \"active\", \"Labels\": {\"disk\": \"ssd\"}}")
            .node("two", "{\"Availability\": \"drain\"}")
            .node("three", "{\"Availability\": \"active\"}")
            .importDirectory();
    assertThat(read(directory, "networks.yml"))
        .isEqualTo(
            """
            apiVersion: skep.dev/v1
            kind: Network
            metadata:
              name: yard
              labels:
                team: a
            spec:
              attachable: true
              subnets:
                - 10.20.0.0/16
            """);
    assertThat(read(directory, "configs.yml")).contains("name: motd", "file: \"./configs/motd\"");
    assertThat(read(directory, "configs/motd")).isEqualTo("hi");
    assertThat(read(directory, "nodes.yml"))
        .isEqualTo(
            """
            apiVersion: skep.dev/v1
            kind: Node
            metadata:
              name: one
              labels:
                disk: ssd
            ---
            apiVersion: skep.dev/v1
            kind: Node
            metadata:
              name: two
            spec:
              availability: drain
            """);
  }

  @Test
  void omitsAutomaticallyAllocatedSubnet() {
    String network =
        """
        {"Name": "yard", "Driver": "overlay", "IPAM": {"Config": [{"Subnet": "10.0.3.0/24"}]}}
        """;
    assertThat(read(new FakeSwarm().network(network).importDirectory(), "networks.yml"))
        .doesNotContain("subnets");
  }

  @Test
  void reportsUnsupportedSettingsWithReason() {
    String report =
        report(
            new FakeSwarm()
                .network(
                    """
                    {"Name": "safe", "Driver": "overlay", "Options": {"encrypt": "true"}}
                    """)
                .service(
                    """
                    {"Name": "old", "TaskTemplate": {"ContainerSpec": {"Image": "old:1",
                      "Privileges": {"CredentialSpec": {"Config": "c1"}}}}}
                    """)
                .service(
                    """
                    {"Name": "runs", "TaskTemplate": {"ContainerSpec": {"Image": "run:1"}},
                     "Mode": {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 9}}}
                    """)
                .service(
                    """
                    {"Name": "driver", "TaskTemplate": {"PluginSpec": {"Name": "d"}}}
                    """));
    assertThat(report)
        .contains("**network safe**: the overlay driver has no option 'encrypt'")
        .contains("**service old**: `TaskTemplate.ContainerSpec.Privileges.CredentialSpec.Config`")
        .contains("**service runs**: `deploy.max_concurrent` cannot be expressed in a Compose file")
        .contains("**service driver**: it installs a plugin");
  }

  @Test
  void pinsServiceToHostOfItsLocalVolume() {
    String stack =
        """
        services:
          db: {image: db, volumes: ["data:/data"]}
          pinned:
            image: db
            volumes: ["data:/data"]
            deploy: {placement: {constraints: [node.labels.disk == ssd]}}
          shared: {image: db, volumes: ["nfs:/data"]}
          web: {image: web, deploy: {replicas: 2}, volumes: ["data:/data"]}
        volumes:
          data: {}
          nfs: {driver_opts: {type: nfs, device: ":/data"}}
        """;
    FakeSwarm swarm =
        new FakeSwarm()
            .deploy("shop", stack)
            .node("one", "{\"Labels\": {\"disk\": \"ssd\"}}")
            .node("two", "{}");
    for (String service : List.of("db", "pinned", "shared", "web")) {
      swarm.task("shop_" + service, "two");
    }
    assertThat(read(swarm.importDirectory(), "shop/stack.yml"))
        .containsOnlyOnce("node.hostname==two");
    assertThat(report(swarm)).containsOnlyOnce("is pinned to").contains("shop_db is pinned to two");
  }

  @Test
  void rewritesNodeIdConstraintsToHostnames() {
    FakeSwarm swarm =
        new FakeSwarm()
            .deploy(
                "shop",
                """
                services:
                  db:
                    image: db
                    deploy: {placement: {constraints: [node.id == id-of-one, node.id != gone]}}
                """)
            .node("one", "{}");
    assertThat(read(swarm.importDirectory(), "shop/stack.yml"))
        .contains("node.hostname==one")
        .doesNotContain("node.id");
    assertThat(report(swarm)).contains("**service shop_db**: `node.id != gone` refers to a node");
  }

  @Test
  void keepsDigestOnlyIfUserPinnedIt() {
    String digest = "@sha256:" + "a".repeat(64);
    String service =
        """
        {"Name": "shop_%s", "TaskTemplate": {"ContainerSpec": {"Image": "app:1.4%s"}},
         "Labels": {"com.docker.stack.namespace": "shop", "com.docker.stack.image": "app:1.4%s"}}
        """;
    FakeSwarm swarm =
        new FakeSwarm()
            .service(service.formatted("pinned", digest, digest))
            .service(service.formatted("tagged", digest, ""));
    assertThat(read(swarm.importDirectory(), "shop/stack.yml"))
        .contains("app:1.4" + digest)
        .contains("image: app:1.4\n");
    assertThat(report(swarm))
        .contains("shop_tagged ran `app:1.4" + digest)
        .doesNotContain("shop_pinned ran");
  }

  @Test
  void reportsIpamSettingsThatAreNotImported() {
    assertThat(
            report(
                new FakeSwarm()
                    .network(
                        """
                        {"Name": "yard", "Driver": "overlay", "IPAM": {"Config": [
                          {"Subnet": "10.0.3.0/24", "IPRange": "10.0.3.128/25",
                           "AuxiliaryAddresses": {"router": "10.0.3.5"}}]}}
                        """)))
        .contains("network yard had 10.0.3.0/24")
        .contains("not only from 10.0.3.128/25")
        .contains("not reserved: 10.0.3.5");
  }

  @Test
  void preservesMeaningfulZeroValues() {
    FakeSwarm swarm =
        new FakeSwarm()
            .deploy(
                "shop",
                """
                services:
                  db:
                    image: db
                    ulimits: {core: 0}
                    deploy: {update_config: {parallelism: 0}}
                """);
    assertThat(read(swarm.importDirectory(), "shop/stack.yml"))
        .contains("parallelism: 0")
        .containsPattern("core:\\s+(0|soft: 0\\s+hard: 0)");
  }

  @Test
  void listsSecretsAndRegistriesInReport() {
    assertThat(
            report(
                new FakeSwarm()
                    .deploy("shop", SHOP)
                    .deploy("own", "services: {a: {image: 'registry.example.com/a:1'}}")))
        .contains("`skep secret create shop_password FILE`")
        .contains("skep import swarm --with-secrets", "`skep registry login registry.example.com`");
  }

  @Test
  void listsNodeRolesAndServicesThatDependOnThem() {
    FakeSwarm swarm =
        new FakeSwarm()
            .deploy(
                "shop",
                "services: {web: {image: a, deploy: {placement: {constraints: [node.role == worker]}}}}")
            .node("one", "{\"Role\": \"manager\"}")
            .node("two", "{\"Role\": \"worker\"}");
    assertThat(report(swarm))
        .contains(
            "- one: `skep swarm join-token manager`",
            "- two: `skep swarm join-token worker`",
            "- shop_web requires `node.role == worker`");
  }
}
