package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests standalone secrets and configs, from the CLI to the services that use them. */
class CliPayloadsTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write("key.txt", "hunter2");
    cli.write("empty", "");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private String error(String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).isEqualTo(1);
    return result.err();
  }

  @Test
  void createsListsInspectsAndRemovesSecret() {
    String id = cli.runOk("secret", "create", "--label", "x=y", "key", "key.txt").strip();
    assertThat(state().idByName(Kind.SECRET, "key").map(Object::toString)).contains(id);
    assertThat(cli.runOk("secret", "ls"))
        .startsWith("ID                          NAME      DRIVER    CREATED")
        .containsPattern(id + "   key {17}.+ ago");
    assertThat(cli.runOk("secret", "ls", "-q", "--filter", "name=ke", "-f", "label=x"))
        .isEqualTo(id + "\n");
    assertThat(cli.runOk("secret", "ls", "-q", "--filter", "label=x=z")).isEmpty();
    assertThat(cli.runOk("secret", "inspect", "key"))
        .contains("\"ID\": \"" + id + "\"", "\"Name\": \"key\"", "\"x\": \"y\"", "\"Index\": ")
        .doesNotContain("hunter2", "Data");
    assertThat(cli.runOk("secret", "inspect", "--pretty", "key"))
        .startsWith(
            "ID:              " + id + "\nName:              key\nLabels:\n - x=y\nDriver: ");
    assertThat(cli.runOk("secret", "rm", "key")).isEqualTo("key\n");
    assertThat(cli.runOk("secret", "ls", "-q")).isEmpty();
    assertThat(error("secret", "rm", "key")).isEqualTo("Error: secret key not found\n");
    assertThat(state().events().map(event -> event.reason()))
        .contains("SecretCreated", "SecretRemoved");
  }

  @Test
  void configCommandManagesConfigsAndPrintsStackFiles() throws IOException {
    cli.runOk("config", "create", "conf", "key.txt");
    assertThat(cli.runOk("config", "inspect", "conf")).contains("\"Data\": \"aHVudGVyMg==\"");
    assertThat(cli.runOk("config", "inspect", "--pretty", "conf")).endsWith("Data:\nhunter2\n");
    assertThat(cli.runOk("config", "ls"))
        .startsWith("ID                          NAME      CREATED");
    cli.write("s.yml", "services: {web: {image: 'web:1'}}\n");
    assertThat(cli.runOk("config", "-f", "s.yml")).contains("image: web:1");
    assertThat(cli.runOk("config", "rm", "conf")).isEqualTo("conf\n");
  }

  @Test
  void servicesReferencePayloadsByNameAndBlockTheirRemoval() {
    cli.runOk("secret", "create", "key", "key.txt");
    cli.runOk("config", "create", "--template-driver", "golang", "conf", "key.txt");
    cli.runOk(
        "service",
        "create",
        "-d",
        "--name=web",
        "--secret=key",
        "--config=source=conf,target=/c",
        "web:1");
    Service web = state().serviceByName("web").orElseThrow();
    var container = state().spec(web.id()).orElseThrow().task().container();
    assertThat(container.secrets().getFirst().digest()).isNotEmpty();
    assertThat(container.configs().getFirst().isTemplate()).isTrue();
    assertThat(container.secrets().getFirst().isTemplate()).isFalse();

    assertThat(error("secret", "rm", "key"))
        .isEqualTo("Error: secret 'key' is in use by the following service: web\n");
    cli.runOk("service", "create", "-d", "--name=also", "--secret=key", "web:1");
    assertThat(error("secret", "rm", "key"))
        .isEqualTo("Error: secret 'key' is in use by the following services: also, web\n");

    cli.runOk("service", "update", "-d", "--secret-rm=key", "--config-rm=conf", "web");
    assertThat(state().spec(web.id()).orElseThrow().task().container().secrets())
        .isEqualTo(List.<FileReference>of());
  }

  @Test
  void errorsUseSwarmMessages() throws IOException {
    cli.write("large", "a".repeat(512_000));
    cli.runOk("secret", "create", "key", "key.txt");
    assertThat(error("secret", "create", "key", "key.txt"))
        .isEqualTo(
            "Error: secret key already exists\nTo change its content, run 'skep secret update key FILE'.\n");
    assertThat(error("secret", "create", "a b", "key.txt"))
        .contains("invalid name, only 64 [a-zA-Z0-9-_.] characters allowed");
    assertThat(error("secret", "create", "e", "empty"))
        .isEqualTo("Error: error reading from empty: data is empty\n");
    assertThat(error("secret", "create", "e", "-"))
        .isEqualTo("Error: error reading from STDIN: data is empty\n");
    assertThat(error("secret", "create", "e", "large"))
        .isEqualTo("Error: secret data must be larger than 0 and less than 512000 bytes\n");
    cli.runOk("config", "create", "large", "large");
    assertThat(error("secret", "create", "--driver=vault", "v")).contains("--driver: ");
    assertThat(error("secret", "create", "--template-driver=jinja", "v", "key.txt"))
        .contains("template driver 'jinja' is not supported");
    assertThat(cli.skep("secret", "create", "v").code()).isEqualTo(2);
    assertThat(cli.skep("secret", "ls", "-f", "foo=bar").err()).contains("Invalid filter 'foo'");
  }

  @Test
  void cannotRemoveConfigUsedByStack() throws IOException {
    cli.write(
        "s.yml",
        """
        services: {web: {image: 'web:1', configs: [motd]}}
        configs: {motd: {file: ./key.txt}}
        """);
    cli.runOk("apply", "-f", "s.yml", "-s", "shop");
    assertThat(error("config", "rm", "shop_motd"))
        .contains("is in use by the following service: shop_web");
  }

  private ServiceSpec spec(String service) {
    return state().spec(state().serviceByName(service).orElseThrow().id()).orElseThrow();
  }

  private String outdated(String kind) {
    return cli.runOk(kind, "ls", "--format={{.OutdatedServices}}").strip();
  }

  @Test
  void updateRollsServicesButRepeatsNoJobThatNothingAwaits() throws IOException {
    cli.runOk("secret", "create", "key", "key.txt");
    cli.write(
        "s.yml",
        """
        name: shop
        services:
          db: {image: db, secrets: [key]}
          web: {image: web, depends_on: {db: {condition: service_started, restart: true}}}
          other: {image: other}
          seed: {image: seed, secrets: [key], deploy: {mode: replicated-job}}
        jobs: {report: {image: report, secrets: [key], triggers: {manual: true}}}
        secrets: {key: {external: true}}
        """);
    cli.runOk("apply", "-f", "s.yml");
    cli.write("key.txt", "swordfish");
    assertThat(cli.runOk("secret", "update", "--dry-run", "key", "key.txt"))
        .contains("~ service shop_db (tasks will be replaced)", "Secret key: ");
    assertThat(outdated("secret")).isEmpty();

    CliResult result = cli.skep("secret", "update", "-d", "key", "key.txt");

    assertThat(result.out())
        .contains("Updating secret key", "shop_db", "shop_web", "shop_report")
        .doesNotContain("shop_other", "shop_seed");
    assertThat(result.err()).contains("shop_seed keeps an earlier version of secret key");
    Polling.until(() -> outdated("secret").equals("shop_seed"));
    assertThat(cli.runOk("secret", "ls")).contains("OUTDATED SERVICES", "shop_seed");
    assertThat(cli.skep("diff", "-f", "s.yml").out())
        .contains("shop_seed")
        .doesNotContain("shop_db");
    assertThat(state().events().map(Object::toString)).noneMatch(it -> it.contains("swordfish"));
  }

  @Test
  void rolledBackServiceIsListedUntilTheUpdateIsRepeated() throws IOException {
    cli.runOk("config", "create", "conf", "key.txt");
    cli.runOk("service", "create", "-d", "--name=web", "--config=conf", "web:1");
    cli.write("key.txt", "new");
    cli.runOk("config", "update", "-d", "conf", "key.txt");
    ServiceSpec updated = spec("web");

    cli.runOk("service", "rollback", "-d", "web");
    assertThat(outdated("config")).isEqualTo("web");

    assertThat(cli.runOk("config", "update", "-d", "conf", "key.txt"))
        .contains("Unchanged config conf", "Updating service web");
    assertThat(spec("web")).isEqualTo(updated);
  }

  @Test
  void appliedSecretRollsOtherStacksAndTheWaitCoversThem() throws IOException {
    cli.write(
        "secret.yml",
        "apiVersion: skep.dev/v1\nkind: Secret\nmetadata: {name: key}\nspec: {file: key.txt}\n");
    cli.write(
        "s.yml",
        "name: shop\nservices: {db: {image: db, secrets: [key]}}\nsecrets: {key: {external: true}}");
    cli.runOk("apply", "-f", "secret.yml");
    cli.runOk("apply", "-f", "s.yml");
    cli.revision();
    cli.manager().breakImage("db");
    cli.write("key.txt", "swordfish");

    CliResult result = cli.skep("apply", "-f", "secret.yml", "--wait", "--timeout=0s");

    assertThat(result.out()).contains("Updating service shop_db");
    assertThat(result.code()).as(result.err()).isEqualTo(3);
    cli.runOk("diff", "-f", "s.yml");
    assertThat(cli.skep("stack", "rollback", "shop", "--to=1").err())
        .contains("shop_db gets an earlier version of secret key");
  }

  @Test
  void rollbackAndStatusWarnAboutAnEarlierSecret() throws IOException {
    cli.runOk("secret", "create", "key", "key.txt");
    cli.runOk("service", "create", "-d", "--name=web", "--secret=key", "web:1");
    cli.write("key.txt", "swordfish");
    cli.runOk("secret", "update", "-d", "key", "key.txt");
    assertThat(cli.skep("status").out()).doesNotContain("earlier version");

    assertThat(cli.skep("service", "rollback", "-d", "web").err())
        .contains("web gets an earlier version of secret key");

    assertThat(cli.skep("status").out()).contains("service web uses an earlier version");
    cli.runOk("secret", "update", "-d", "key", "key.txt");
    assertThat(cli.skep("status").out()).doesNotContain("earlier version");
  }

  @Test
  void applyGivesARolledBackServiceTheCurrentSecretOfItsStack() throws IOException {
    cli.write(
        "s.yml",
        "name: shop\nservices: {db: {image: db, secrets: [key]}}\nsecrets: {key: {file: key.txt}}");
    cli.runOk("apply", "-f", "s.yml");
    cli.write("key.txt", "swordfish");
    cli.runOk("apply", "-f", "s.yml");
    cli.runOk("service", "rollback", "-d", "shop_db");
    assertThat(cli.skep("status").out()).contains("shop_db uses an earlier version", "apply its");

    cli.runOk("apply", "-f", "s.yml");

    assertThat(cli.skep("status").out()).doesNotContain("earlier version");
  }

  @Test
  void applyWarnsAboutAnUnprunedServiceThatKeepsTheEarlierValue() throws IOException {
    String file =
        "name: shop\nservices: {%s: {image: db, secrets: [key]}}\nsecrets: {key: {file: key.txt}}";
    cli.write("s.yml", file.formatted("old"));
    cli.runOk("apply", "-f", "s.yml");
    cli.write("s.yml", file.formatted("db"));
    cli.write("key.txt", "swordfish");

    assertThat(cli.skep("apply", "-f", "s.yml", "--no-prune").err())
        .contains("shop_old keeps an earlier version of secret shop_key", "skep service update");
  }

  @Test
  void updateWarnsAboutTheOwnerAndRejectsContentThatARouteCannotUse() throws IOException {
    cli.write("users", "alice:$2y$05$" + "a".repeat(53));
    cli.write(
        "s.yml",
        """
        name: shop
        services:
          web: {image: web, x-skep: {routes: [{host: shop.test, port: 80, basic_auth: users}]}}
        secrets: {users: {file: users}}
        """);
    cli.runOk("apply", "-f", "s.yml");
    ServiceSpec before = spec("shop_web");

    assertThat(error("secret", "update", "-d", "shop_users", "key.txt"))
        .contains("route shop.test cannot use the new content")
        .doesNotContain("hunter2");
    assertThat(error("secret", "update", "missing", "key.txt")).contains("not found");

    cli.write("users", "bob:$2y$05$" + "b".repeat(53));
    assertThat(cli.skep("secret", "update", "-d", "shop_users", "users").err())
        .contains("belongs to stack shop, whose next apply restores");
    assertThat(spec("shop_web")).isNotEqualTo(before).matches(before::hasSameTaskConfig);
  }
}
