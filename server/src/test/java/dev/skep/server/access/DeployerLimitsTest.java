package dev.skep.server.access;

import static dev.skep.server.access.AccessFixture.SHOP_DEPLOYER;
import static dev.skep.server.access.AccessFixture.files;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Access.Grant;
import dev.skep.api.model.Network;
import dev.skep.api.model.Resource;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.server.access.AccessFixture.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries each way for a deployer to reach a host or another stack. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DeployerLimitsTest {
  private static final String APPLY = "POST /skep/v1/stacks/shop";
  private static final String PLAIN = compose("", "");
  private static final String PRIVILEGED = compose("privileged: true", "");
  private static final Access ALL_GRANTS = Access.deployer(SHOP_DEPLOYER.stacks(), Grant.values());

  private static final String SWARM_SPEC =
      """
      {"Name":"shop_new","Labels":{"com.docker.stack.namespace":"shop"},"TaskTemplate":
      {"ContainerSpec":{"Image":"a:1",%s},"Networks":[{"Target":"shop_default"}]}}\
      """;

  private static final String OTHER_STACK =
      """
      services:
        web:
          image: web:1
          environment: {PASSWORD: hunter2}
          secrets: [key]
          configs: [settings]
          volumes: ["data:/data", "eu_data:/eu"]
      volumes: {data: {}, eu_data: {}}
      secrets: {key: {environment: SECRET}}
      configs: {settings: {content: a}}
      """;

  private AccessFixture cluster;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new AccessFixture(directory);
    cluster.apply("billing", OTHER_STACK);
    cluster.apply("shop_db", OTHER_STACK);
    cluster.apply("shop_old", OTHER_STACK);
    cluster.require(Access.ADMIN, "DELETE /skep/v1/stacks/shop_old", "");
    cluster.require(Access.ADMIN, "POST /skep/v1/networks", "{\"name\":\"shop_unlabeled\"}");
    cluster.apply("shop", PLAIN);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private static String compose(String service, String topLevel) {
    return "services:\n  web: {image: 'web:1', %s}\n%s\n".formatted(service, topLevel);
  }

  /** Asserts that a request is denied, and that it changes no object that a user manages. */
  private void assertDenied(Access as, String request, String body, String message) {
    List<String> before = versions();
    Response response = cluster.send(as, request, body);
    assertThat(response.status()).as("%s", response).isEqualTo(403);
    assertThat(response.body()).contains("permission denied", message);
    assertThat(before).containsAll(versions());
  }

  @Test
  void certificateCheckDoesNotReadTheSecretOfAnotherStack() {
    String file =
        compose(
            "x-skep: {routes: [{host: shop.test, tls_certificate: billing_key, tls_key: billing_key}]}",
            "secrets: {billing_key: {external: true}}");

    assertDenied(SHOP_DEPLOYER, APPLY, AccessFixture.files(file, true), "'external-secrets'");
  }

  private List<String> versions() {
    return Stream.of(Kind.SERVICE_REVISION, Kind.NETWORK, Kind.SECRET, Kind.CONFIG, Kind.SET)
        .flatMap(cluster.state()::resources)
        .filter(object -> !object.meta().name().equals(Network.INGRESS))
        .map(object -> object.id() + " " + object.meta().labels())
        .toList();
  }

  /** Asserts that a request needs exactly this grant. The request must change nothing for good. */
  private void assertNeeds(String grantName, String request, String body) {
    Grant grant = Grant.parse(grantName);
    Grant[] others = EnumSet.complementOf(EnumSet.of(grant)).toArray(Grant[]::new);
    assertDenied(Access.deployer(List.of("shop"), others), request, body, "'" + grantName + "'");
    Response granted = cluster.send(Access.deployer(List.of("shop"), grant), request, body);
    // No user may declare the volume of another stack, which is checked after the permissions.
    if (!grantName.equals("external-volumes") || !granted.body().contains("belongs to stack")) {
      assertThat(granted.status()).as("%s", granted).isLessThan(300);
    }
  }

  @ParameterizedTest(name = "{1} {2}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          bind-mounts | volumes: ['/:/host'] | ``
          bind-mounts | volumes: ['/etc:/host:ro'] | ``
          bind-mounts | volumes: ['/data:/data'] | ``
          bind-mounts | volumes: ['/var/run/docker.sock:/var/run/docker.sock'] | ``
          bind-mounts | volumes: [{type: bind, source: /run/skep, target: /run/skep}] | ``
          bind-mounts | volumes: ['vol:/v'] | volumes: {vol: {driver_opts: {type: none, o: bind, device: /}}}
          bind-mounts | volumes: ['vol:/v'] | volumes: {vol: {driver_opts: {type: ext4, device: /dev/sda1}}}
          bind-mounts | volumes: ['vol:/v'] | volumes: {vol: {driver: local-persist}}
          external-networks | `` | x-skep: {depends_on: [billing/web]}
          privileged | privileged: true | ``
          privileged | volumes: ['vol:/v'] | volumes: {vol: {labels: {dev.skep.volume-copy: a}}}
          privileged | pre_start: [{command: sh, privileged: true}] | ``
          privileged | post_start: [{command: sh, privileged: true}] | ``
          privileged | pre_stop: [{command: sh, privileged: true}] | ``
          privileged | cap_add: [SYS_ADMIN] | ``
          privileged | cap_add: [CHOWN, cap_sys_module] | ``
          privileged | cap_add: [ALL] | ``
          privileged | devices: ['/dev/sda:/dev/sda'] | ``
          privileged | device_cgroup_rules: ['b *:* rwm'] | ``
          privileged | gpus: all | ``
          privileged | security_opt: ['seccomp=unconfined'] | ``
          privileged | security_opt: ['no-new-privileges:true', 'apparmor=unconfined'] | ``
          privileged | security_opt: ['label=disable'] | ``
          privileged | security_opt: ['no-new-privileges:false'] | ``
          privileged | sysctls: {net.ipv4.ip_forward: 1} | ``
          privileged | sysctls: {kernel.shmmax: 1} | ``
          privileged | pid: host | ``
          privileged | ipc: host | ``
          privileged | uts: host | ``
          privileged | userns_mode: host | ``
          privileged | cgroup: host | ``
          privileged | cgroup_parent: system.slice | ``
          privileged | runtime: nvidia | ``
          privileged | annotations: {org.systemd.property.DeviceAllow: a} | ``
          privileged | storage_opt: {dm.basesize: 1G} | ``
          privileged | oom_score_adj: -1000 | ``
          privileged | oom_kill_disable: true | ``
          privileged | cpu_rt_runtime: 950000 | ``
          privileged | ulimits: {rtprio: 99} | ``
          privileged | tmpfs: ['/tmp:size=1m,dev'] | ``
          privileged | logging: {driver: fluentd} | ``
          privileged | logging: {options: {syslog-address: 'unix:///var/run/docker.sock'}} | ``
          host-network | network_mode: host | ``
          dedicated-nodes | x-skep: {placement: {dedicated: gpu}} | ``
          dedicated-nodes | x-skep: {placement: {dedicated: '*'}} | ``
          dedicated-nodes | user: a | jobs: {j: {image: a, triggers: {manual: true}, x-skep: {placement: {dedicated: gpu}}}}
          host-network | networks: [n] | networks: {n: {external: true, name: host}}
          host-network | networks: [n] | networks: {n: {ipam: {config: [{subnet: 192.168.1.0/24}]}}}
          host-ports | ports: [{target: 80, published: 8080, mode: host}] | ``
          host-ports | ports: ['22:22'] | ``
          external-networks | network_mode: bridge | ``
          external-networks | networks: [n] | networks: {n: {external: true, name: billing_default}}
          external-networks | networks: [n] | networks: {n: {external: true, name: shop_db_default}}
          external-networks | networks: [n] | networks: {n: {external: true, name: shop_unlabeled}}
          external-secrets | secrets: [s] | secrets: {s: {external: true, name: billing_key}}
          external-secrets | secrets: [s] | secrets: {s: {external: true, name: shop_db_key}}
          external-secrets | configs: [billing_settings] | configs: {billing_settings: {external: true}}
          external-volumes | volumes: ['billing_data:/v'] | volumes: {billing_data: {external: true}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {name: billing_data}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {name: data}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {external: true, name: shop_leftover}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {external: true, name: shop_purged_data}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {name: shopping_data}}
          external-volumes | volumes: ['db_data:/v'] | volumes: {db_data: {}}
          external-volumes | volumes: ['db_future:/v'] | volumes: {db_future: {}}
          external-volumes | volumes: ['old_data:/v'] | volumes: {old_data: {}}
          external-volumes | volumes: ['vol:/v'] | volumes: {vol: {name: '{{.Node.Hostname}}_data'}}
          external-volumes | volumes: ['vol:/v'], deploy: {labels: {v: billing_data}} | volumes: {vol: {name: '{{.Service.Labels.v}}'}}
          external-volumes | volumes: ['vol:/v'], deploy: {labels: {v: b_data}} | volumes: {vol: {name: 'shop_d{{.Service.Labels.v}}'}}
          """)
  void composeSettingNeedsItsGrant(String grant, String service, String topLevel) {
    assertDenied(SHOP_DEPLOYER, APPLY, files(compose(service, topLevel), false), grant);
    assertNeeds(grant, APPLY, files(compose(service, topLevel), true));
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          volumes: ['app_data:/v', /anonymous] | volumes: {app_data: {driver: local, x-skep: {pin: false}}}
          volumes: ['vol:/v'] | volumes: {vol: {name: '{{.Service.Name}}-{{.Task.Slot}}'}}
          secrets: [s] | secrets: {s: {environment: SECRET, name: shop_key_v2}}
          cap_drop: [ALL], cap_add: [NET_BIND_SERVICE], security_opt: ['no-new-privileges:true'] | ``
          ports: ['80:80', '8443:443', '9000'], sysctls: {net.core.somaxconn: 1024} | ``
          tmpfs: ['/tmp:size=1m,exec'], ulimits: {nofile: 65536}, ipc: private, user: root | ``
          logging: {driver: json-file, options: {max-size: 10m}} | ``
          network_mode: none | ``
          volumes: [{type: '', source: vol, target: /v}] | volumes: {vol: {}}
          """)
  void ordinarySettingNeedsNoGrant(String service, String topLevel) {
    cluster.require(SHOP_DEPLOYER, APPLY, files(compose(service, topLevel), true));
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          bind-mounts | "Mounts":[{"Type":"bind","Source":"/","Target":"/h"}]
          bind-mounts | "mounts":[{"type":"bind","source":"/","target":"/h"}]
          bind-mounts | "Mounts":[{"Source":"/","Target":"/h"}]
          bind-mounts | "Mounts":[{"Type":"","Source":"/","Target":"/h"}]
          bind-mounts | "Mounts":[{"Type":"npipe","Source":"a","Target":"/h"}]
          bind-mounts | "Mounts":[{"Type":"cluster","Source":"a","Target":"/h"}]
          external-volumes | "Mounts":[{"Type":"volume","Source":"shop_data","Target":"/v"}]
          external-volumes | "Mounts":[{"Type":"volume","Source":"shop_a_data","Target":"/v","VolumeOptions":{"Labels":{"com.docker.stack.namespace":"shop_a"}}}]
          bind-mounts | "Mounts":[{"Type":"volume","Target":"/h","VolumeOptions":{"DriverConfig":{"Options":{"type":"none","o":"bind","device":"/"}}}}]
          privileged | "CapabilityAdd":["CAP_SYS_ADMIN"]
          privileged | "Privileges":{"Seccomp":{"Mode":"unconfined"}}
          privileged | "Privileges":{"AppArmor":{"Mode":"disabled"}}
          external-volumes | "Mounts":[{"Type":"volume","Source":"billing_data","Target":"/v","VolumeOptions":{"Labels":{"com.docker.stack.namespace":"shop"}}}]
          external-secrets | "Secrets":[{"SecretName":"billing_key","File":{"Name":"k","UID":"0","GID":"0","Mode":256}}]
          """)
  void dockerApiSettingNeedsItsGrant(String grant, String setting) {
    assertNeeds(grant, "POST /services/create", SWARM_SPEC.formatted(setting));
    if (cluster.state().serviceByName("shop_new").isPresent()) {
      cluster.require(SHOP_DEPLOYER, "DELETE /services/shop_new", "");
    }
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          POST /skep/v1/services | {"image":"a:1","flags":{"name":["shop_new"]}} | has no com.docker.stack.namespace label
          POST /skep/v1/services | {"image":"a:1","flags":{"name":["shop_new"],"label":["NS=billing"]}} | belongs to stack billing
          POST /skep/v1/services | {"image":"a:1","flags":{"name":["billing_db"],"label":["NS=shop"]}} | starts with 'shop_'
          POST /skep/v1/services | {"image":"a:1","flags":{"name":["shop_db_new"],"label":["NS=shop"]}} | another stack
          PATCH /skep/v1/services/shop_web | {"flags":{"label-add":["NS=billing"]}} | belongs to stack billing
          PATCH /skep/v1/services/shop_web | {"flags":{"label-rm":["NS"]}} | has no com.docker.stack.namespace label
          PATCH /skep/v1/services/billing_web | {"flags":{"label-add":["NS=shop"]}} | belongs to stack billing
          PATCH /skep/v1/services/billing_web | {"flags":{"env-add":["PASSWORD=hunter2"]}} | belongs to stack billing
          DELETE /skep/v1/services/shop_db_web | `` | belongs to stack shop_db
          POST /skep/v1/stacks/shop_old/rollback | `` | not one of your stacks
          POST /skep/v1/secrets | {"name":"tls_key","content":"YQ==","labels":{"NS":"shop"}} | starts with 'shop_'
          POST /skep/v1/networks | {"name":"proxy","labels":{"NS":"shop"}} | starts with 'shop_'
          DELETE /skep/v1/secrets/billing_key | `` | belongs to stack billing
          DELETE /skep/v1/configs/billing_settings | `` | belongs to stack billing
          DELETE /skep/v1/networks/billing_default | `` | belongs to stack billing
          DELETE /secrets/billing_key | `` | belongs to stack billing
          DELETE /configs/billing_settings | `` | belongs to stack billing
          DELETE /networks/billing_default | `` | belongs to stack billing
          POST /skep/v1/services/billing_web/rollback | `` | belongs to stack billing
          POST /skep/v1/services/billing_web/scale | {"replicas":1000000000} | belongs to stack billing
          DELETE /skep/v1/networks/shop_unlabeled | `` | has no com.docker.stack.namespace label
          POST /secrets/billing_key/update?version=1 | {"Name":"billing_key","Labels":{"NS":"shop"}} | belongs to stack billing
          POST /skep/v1/sets/apps/removal | {"objects":[{"kind":"stack","name":"billing"}]} | billing
          """)
  void noGrantGivesAccessToAnotherStack(String request, String body, String message) {
    assertDenied(ALL_GRANTS, request, body.replace("NS", "com.docker.stack.namespace"), message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kind: Node\nmetadata: {name: node-2}\nspec: {role: manager}",
        "kind: Cluster\nmetadata: {name: default}\nspec: {taskHistoryLimit: 1}",
        "kind: Network\nmetadata: {name: shop_net}",
        "kind: FloatingAddress\nmetadata: {name: shop_a}\nspec: {address: 192.168.77.50}",
        "kind: Ingress\nmetadata: {name: default}",
        "kind: Policy\nmetadata: {name: shop_p}\nspec: {message: m, schema: {type: object}}",
        "kind: Notification\nmetadata: {name: shop_n}\nspec: {url: 'https://example.com'}"
      })
  void otherKindsAreReservedForAdministrators(String document) {
    String body = files("apiVersion: skep.dev/v1\n" + document, true);

    assertDenied(ALL_GRANTS, "POST /skep/v1/sets/apps", body, "admin role");
    cluster.require(Access.ADMIN, "POST /skep/v1/sets/apps?force=true", body);
  }

  @Test
  void applySetCannotPruneAnotherStack() {
    cluster.require(Access.ADMIN, "POST /skep/v1/sets/all", files("name: wiki\n" + PLAIN, false));
    String own = files("name: shop-set\n" + PLAIN, false);
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/sets/all", own);

    String pruning = own.replace("\"dryRun\":false", "\"prune\":true");
    assertDenied(ALL_GRANTS, "POST /skep/v1/sets/all?force=true", pruning, "wiki");
  }

  @Test
  void serviceWithoutNetworksCannotUseTheSharedBridge() {
    String body =
        """
        {"Name":"shop_a","Labels":{"com.docker.stack.namespace":"shop"},
        "TaskTemplate":{"ContainerSpec":{"Image":"a:1"}}}\
        """;

    assertDenied(SHOP_DEPLOYER, "POST /services/create", body, "bridge");
  }

  @Test
  void stackWithALongerNameCannotMountTheVolumeOfAShorterOne() {
    Access deployer = Access.deployer(List.of("billing_eu"));
    String apply = "POST /skep/v1/stacks/billing_eu";

    String data = compose("volumes: ['data:/v']", "volumes: {data: {}}");
    assertDenied(deployer, apply, files(data, false), "volume billing_eu_data");
    cluster.require(deployer, apply, files(data.replace("data", "cache"), true));
  }

  @Test
  void errorNamesTheFileAndEveryProblem() {
    String body = files(compose("privileged: true, volumes: ['/:/host']", ""), false);

    assertThat(cluster.send(SHOP_DEPLOYER, APPLY, body).body())
        .contains(
            "stack.yml:2:",
            "service shop_web: the bind mount at /host requires the grant 'bind-mounts'; privileged"
                + " mode requires the grant 'privileged'");
  }

  @Test
  void privilegedServiceInOwnStackCanOnlyBeReplacedOrRemoved() {
    cluster.apply("shop-a", PRIVILEGED);
    String task = cluster.awaitTask("shop-a_web");

    Map.of(
            "PATCH /skep/v1/services/shop-a_web",
            "{\"flags\":{\"image\":[\"evil:1\"]}}",
            "POST /skep/v1/tasks/" + task + "/exec",
            "{\"command\":[\"sh\"]}",
            "PUT /skep/v1/tasks/" + task + "/archive?path=/",
            "")
        .forEach((request, body) -> assertDenied(SHOP_DEPLOYER, request, body, "privileged"));
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-a", files(PLAIN, false));
  }

  @Test
  void rollbacksCannotBringPrivilegesBack() {
    String rollsBack = compose("deploy: {update_config: {failure_action: rollback}}", "");
    cluster.apply("shop-b", PRIVILEGED);
    cluster.apply("shop-b", rollsBack);
    long version = cluster.state().serviceByName("shop-b_web").orElseThrow().meta().version();

    assertDenied(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-b/rollback", "{\"to\":1}", "privileged");
    for (String request :
        List.of(
            "POST /skep/v1/services/shop-b_web/rollback",
            "POST /services/shop-b_web/update?rollback=previous&version=" + version)) {
      assertDenied(SHOP_DEPLOYER, request, "", "privileged");
    }
    // A forced update keeps the rollback target, and the deployer could make it fail.
    String force = "{\"flags\":{\"force\":[\"true\"]}}";
    assertDenied(SHOP_DEPLOYER, "PATCH /skep/v1/services/shop-b_web", force, "rollback target");
  }

  @Test
  void restoreCannotBringPrivilegesBack() {
    cluster.apply("shop-c", PRIVILEGED);
    cluster.require(SHOP_DEPLOYER, "DELETE /skep/v1/stacks/shop-c", "");

    assertDenied(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-c/rollback", "", "privileged");
  }

  @Test
  void digestsDoNotConfirmAGuessForAnotherSecret() {
    String guess =
        compose("secrets: [key], environment: [SECRET]", "secrets: {key: {environment: SECRET}}");
    String secret = cluster.require(SHOP_DEPLOYER, "GET /skep/v1/secrets/billing_key", "");

    assertThat(cluster.require(SHOP_DEPLOYER, APPLY, files(guess, true)))
        .contains("environment.SECRET")
        .doesNotContain(JsonReader.read(secret).at("digest").text().substring(0, 8));
  }

  @Test
  void applyStoresNoGuessForAnotherSecret() {
    // A correct guess would need no new blob, which every client can observe.
    String guess =
        compose("secrets: [s]", "secrets: {s: {environment: SECRET, name: billing_key}}");
    List<Id> blobs = cluster.state().resources(Kind.BLOB).map(Resource::id).toList();

    assertDenied(
        ALL_GRANTS,
        APPLY,
        files(guess, false).replace("canary", "wrong"),
        "belongs to stack billing");

    assertThat(cluster.state().resources(Kind.BLOB).map(Resource::id)).isSubsetOf(blobs);
  }

  @Test
  void unknownMountTypeIsRejected() {
    String mount = "\"Mounts\":[{\"Type\":\"image\",\"Source\":\"a\",\"Target\":\"/a\"}]";

    assertThat(cluster.send(ALL_GRANTS, "POST /services/create", SWARM_SPEC.formatted(mount)))
        .matches(response -> response.status() == 400 && response.body().contains("not 'image'"));
  }

  @ParameterizedTest
  @CsvSource({
    "2377, tcp, ingress",
    "7946, tcp, host",
    "4789, udp, ingress",
    "7946, udp, host",
    "65558, tcp, ingress"
  })
  void noGrantAllowsAClusterPortOrAnInvalidOne(int port, String protocol, String mode) {
    String ports = "ports: [{target: 80, published: %d, protocol: %s, mode: %s}]";
    String body = files(compose(ports.formatted(port, protocol, mode), ""), true);

    Response response = cluster.send(ALL_GRANTS, APPLY, body);

    assertThat(response.status()).as("%s", response).isBetween(400, 499);
    assertThat(response.body()).contains(String.valueOf(port));
  }

  @Test
  void dependencyOnAnotherStackIsDeniedAndDoesNotBlockThatStack() {
    String dependent =
        """
        services:
          web: {image: 'web:1', depends_on: {x_web: {condition: service_started, restart: true}}}
          x_web: {image: 'web:1'}
        """;
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-d", files(dependent, false));
    cluster.require(SHOP_DEPLOYER, "DELETE /services/shop-d_x_web", "");
    cluster.apply("shop-d_x", PLAIN);
    String update = "{\"flags\":{\"env-add\":[\"A=1\"]}}";

    assertDenied(
        Access.deployer(List.of("shop-d"), Grant.values()),
        "PATCH /skep/v1/services/shop-d_web",
        update,
        "its dependency shop-d_x_web is outside your stacks");
    cluster.require(
        Access.deployer(List.of("shop-d_x")), "PATCH /skep/v1/services/shop-d_x_web", update);
  }

  @Test
  void imageLookupUsesOnlyTheCredentialsOfOwnStacks() {
    for (String stack : List.of("mail", "shop-e")) {
      RegistryName registry = RegistryName.of(stack + ".example.com");
      String logins =
          "{\"logins\":[{\"registry\":\"%s\",\"credentials\":\"%s\"}],"
              .formatted(registry, RegistryAuth.of("ann", "secret").toHeader(registry));
      String body = files(PLAIN.replace("web:1", registry + "/web:1"), false);
      cluster.require(Access.ADMIN, "POST /skep/v1/stacks/" + stack, logins + body.substring(1));
    }
    String both = "services: {a: {image: mail.example.com/a}, b: {image: shop-e.example.com/b}}";
    cluster.authenticatedLookups.clear();

    cluster.require(SHOP_DEPLOYER, APPLY, files(both, true));

    assertThat(cluster.authenticatedLookups).containsExactly("shop-e.example.com/b:latest");

    cluster.authenticatedLookups.clear();
    cluster.send(SHOP_DEPLOYER, "GET /distribution/mail.example.com/a/json", "");
    cluster.send(SHOP_DEPLOYER, "GET /distribution/shop-e.example.com/b/json", "");
    assertThat(cluster.authenticatedLookups).containsExactly("shop-e.example.com/b:latest");
  }

  @Test
  void dockerCliResolvesADigestWithItsOwnCredentials() {
    RegistryName registry = RegistryName.of("own.example.com");

    Response response =
        cluster.send(
            SHOP_DEPLOYER,
            "GET /v1.44/distribution/own.example.com/team/pushed:1/json",
            Map.of("X-Registry-Auth", RegistryAuth.of("ann", "secret").toHeader(registry)),
            "",
            reply -> reply.body().map(Object::toString));

    assertThat(response.body())
        .isEqualToIgnoringWhitespace(
            """
            {"Descriptor":{"digest":"%s"},"Platforms":[{"architecture":"amd64","os":"linux"}]}
            """
                .formatted(AccessFixture.DIGEST));
    assertThat(cluster.authenticatedLookups).contains("own.example.com/team/pushed:1");
  }

  @ParameterizedTest
  @CsvSource({"missing:1, 404", "pushed%3Fa=b, 400", "a%2F..%2Fpushed, 400"})
  void digestLookupAcceptsOnlyAnImageName(String image, int status) {
    assertThat(cluster.send(SHOP_DEPLOYER, "GET /distribution/" + image + "/json", "").status())
        .isEqualTo(status);
  }

  @Test
  void unusedObjectCannotBeRemovedIfTheStackDeclaresIt() {
    cluster.apply("shop-f", compose("", "secrets: {s: {environment: SECRET}}"));

    assertThat(cluster.send(SHOP_DEPLOYER, "DELETE /skep/v1/secrets/shop-f_s", "").body())
        .contains("remove it from the stack's files");
  }

  @ParameterizedTest
  @ValueSource(strings = {"networks", "secrets", "configs"})
  void objectWithAStackLabelCanBeRemovedIfTheStackDoesNotDeclareIt(String kind) {
    String body =
        """
        {"name":"shop_extra","content":"%s","labels":{"com.docker.stack.namespace":"shop"}}\
        """
            .formatted(kind.equals("networks") ? "" : "YQ==");
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/" + kind, body);

    cluster.require(SHOP_DEPLOYER, "DELETE /skep/v1/%1$s/shop_extra".formatted(kind), "");
  }

  @Test
  void revisionKeepsTheRightsOfItsDeployerWhenAnAdministratorScalesIt() {
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-author", files(PLAIN, false));
    cluster.apply("shop-author", compose("deploy: {replicas: 2}", ""));

    var service = cluster.state().serviceByName("shop-author_web").orElseThrow();
    assertThat(cluster.state().serviceRevision(service.revision()).orElseThrow().deployer())
        .isNotNull()
        .extracting(Access::stacks)
        .isEqualTo(SHOP_DEPLOYER.stacks());
  }

  @Test
  void namesOfNodeCertificatesCannotBeRouted() {
    String node = cluster.state().nodesById().getFirst().id().toString();
    for (String host : List.of("swarm-manager", "swarm-worker", node)) {
      String routed = compose("x-skep: {routes: ['%s:80']}".formatted(host), "");
      assertThat(cluster.send(SHOP_DEPLOYER, APPLY, files(routed, true)).body())
          .containsAnyOf("cannot route host " + host, "invalid route host '" + host);
    }
  }

  @Test
  void laterOwnerOfAHostIsWarnedAboutTheRoutesOfOtherStacks() {
    String first = compose("x-skep: {routes: ['new.test:80/login']}", "");
    cluster.require(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop-first", files(first, false));

    String later = compose("x-skep: {routes: ['new.test:80']}", "");
    assertThat(cluster.require(Access.ADMIN, "POST /skep/v1/stacks/later", files(later, true)))
        .contains(
            "shares host new.test with stack shop-first, which receives the requests for /login");
    cluster.require(SHOP_DEPLOYER, "DELETE /skep/v1/stacks/shop-first", "");
  }

  @Test
  void projectFilesNeedNoGrant() throws IOException {
    FileArchive archive = new FileArchive();
    archive.add(new FileArchive.Entry("", 0644, 0, 0, Bytes.utf8("a")));
    String body =
        """
        {"directory":"/w","referenced":[{"path":"archive:/w/a","content":"%s"}],
         "files":[{"name":"f.yml","text":"services: {web: {image: web, volumes: ['./a:/a:ro']}}"}]}
        """
            .formatted(Base64.getEncoder().encodeToString(archive.encode().toArray()));

    cluster.require(Access.deployer(List.of("files")), "POST /skep/v1/stacks/files", body);
  }

  @Test
  void secretUpdateIsLimitedToTheDeployersStacks() {
    String body = "{\"content\":\"YQ==\",\"dryRun\":%s}";
    assertDenied(
        SHOP_DEPLOYER,
        "PATCH /skep/v1/secrets/billing_key",
        body.formatted(false),
        "stack billing");

    cluster.apply(
        "reports", compose("secrets: [billing_key]", "secrets: {billing_key: {external: true}}"));
    Response response =
        cluster.send(
            Access.deployer(List.of("billing")),
            "PATCH /skep/v1/secrets/billing_key",
            body.formatted(true));

    assertThat(response.status()).as("%s", response).isEqualTo(200);
    assertThat(response.body())
        .contains("billing_web", "service reports_web keeps an earlier version of secret");
  }

  private static String swarmPlacement(String placement) {
    return SWARM_SPEC
        .formatted("\"User\":\"a\"")
        .replace("\"Networks\"", "\"Placement\":" + placement + ",\"Networks\"");
  }

  @Test
  void dedicatedNodesNeedTheGrantInEveryRequest() {
    String grant = "dedicated-nodes";
    String service = "/skep/v1/services/shop_new";
    assertNeeds(grant, "POST /services/create", swarmPlacement("{\"Dedicated\":\"gpu\"}"));
    assertDenied(SHOP_DEPLOYER, "POST " + service + "/run", "{}", grant);
    assertDenied(SHOP_DEPLOYER, "PATCH " + service, "{\"flags\":{\"image\":[\"b:1\"]}}", grant);
    cluster.require(SHOP_DEPLOYER, "DELETE /services/shop_new", "");

    Access deployer = Access.deployer(List.of("ml"));
    cluster.apply("ml", compose("x-skep: {placement: {dedicated: '*'}}", ""));
    cluster.apply("ml", PLAIN);
    assertDenied(deployer, "POST /skep/v1/services/ml_web/rollback", "", grant);
    assertDenied(deployer, "POST /skep/v1/stacks/ml/rollback", "{\"to\":1}", grant);
  }

  @Test
  void ruleCannotNameServiceOfStackWithLongerName() {
    Response file =
        cluster.send(
            ALL_GRANTS, APPLY, files(compose("x-skep: {placement: {apart: [db_web]}}", ""), false));
    Response api =
        cluster.send(
            ALL_GRANTS,
            "POST /services/create",
            swarmPlacement("{\"Apart\":[{\"Service\":\"shop_db_web\"}]}"));

    assertThat(List.of(file, api))
        .allMatch(it -> it.status() >= 400 && it.body().contains("not an enabled service"));
  }

  @Test
  void maintenancePageCannotPublishTheConfigOfAnotherStack() {
    String file =
        compose(
            "x-skep: {routes: [{host: shop.test, maintenance_page: billing_settings}]}",
            "configs: {billing_settings: {external: true}}");

    assertDenied(SHOP_DEPLOYER, APPLY, AccessFixture.files(file, true), "'external-secrets'");
  }
}
