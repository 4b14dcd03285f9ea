package dev.skep.server.dashboard;

import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.server.leader.backup.FakeRestic;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the pages for secrets, volumes, floating addresses, tokens and the audit log in a real
 * browser.
 */
class DashboardAdministrationIT {
  private static final byte[] SAVED = FakeVolumeStore.archive("saved rows", _ -> {});
  private static final byte[] NEWER = FakeVolumeStore.archive("newer rows", _ -> {});
  private static final String VOLUME = "shop_data";
  private static final String MANIFESTS =
      """
      name: shop
      services:
        db: {image: db:1, volumes: ["data:/data"]}
        web:
          image: web:%s
          ports: ["8080:80"]
          secrets: [password]
          deploy: {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
      volumes: {data: {}}
      secrets: {password: {external: true}}
      ---
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly}
      spec:
        repository: {url: "s3:host/shop", secrets: {password: restic}}
        volumes: ["shop_*"]
      """
          .formatted("amd64-" + "0123456789abcdef".repeat(4));

  private static DashboardFixture bed;
  private static Chromium browser;
  private static FakeRestic restic;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException, InterruptedException {
    Prerequisites.ensureForBrowser();
    bed = new DashboardFixture(directory);
    restic = bed.startBackups();
    bed.manager().volumes(SELF).put(VOLUME, SAVED);
    await(() -> bed.state().node(SELF).orElseThrow().description().hasLocalVolume(VOLUME));
    bed.createPayload("secret", "password", "old");
    bed.createPayload("secret", "restic", "key");
    bed.applySet("shop", MANIFESTS);
    browser = new Chromium(directory);
    browser.setViewport(1440, 900);
    browser.setColorScheme("light");
    browser.open(bed.link());
    bed.skep("backup run --wait nightly");
  }

  @AfterAll
  static void stop() throws IOException {
    try (DashboardFixture _ = bed;
        Chromium _ = browser) {
      // Either resource can be null if startup failed, which try-with-resources tolerates.
    }
  }

  @AfterEach
  void assertConsoleIsEmpty() {
    List<String> messages = browser.consoleMessages();
    browser.discardConsoleMessages("");
    assertThat(messages).isEmpty();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(60)).until(condition);
  }

  private static void show(String view, String text) {
    browser.evaluate("location.hash = '#/" + view + "'");
    browser.awaitText(text);
  }

  private static String textOf(String selector) {
    return browser
        .evaluate(
            "[...document.querySelectorAll(`%s`)].map(it => it.innerText).join()"
                .formatted(selector))
        .text();
  }

  /** Returns the markup and the values of all fields. */
  private static String pageContent() {
    return browser
        .evaluate(
            "document.body.innerHTML + [...document.querySelectorAll('input, textarea')].map(it => it.value)")
        .text();
  }

  private static void fill(String selector, String text) {
    browser.await(selector, "document.querySelector(`" + selector + "`)");
    browser.fill(selector, text);
  }

  private static void submit() {
    browser.confirm();
    browser.await("the dialog to close", "!document.querySelector('dialog')");
  }

  @Test
  void secretUpdateReachesTheServiceWithAnOldVersionAndLeavesNoTrace() throws IOException {
    show("secret/password", "current");
    browser.click("Update");
    fill("dialog textarea", "hunter2\né");
    browser.awaitText("10 bytes");
    browser.confirm();
    browser.awaitText("Update secret and 1 service");
    assertThat(textOf("body")).doesNotContain("hunter2");
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    submit();
    assertThat(pageContent()).doesNotContain("hunter2");

    bed.skep("service rollback -d shop_web");
    show("secrets", "old version");
    browser.click("password");
    browser.click("Update");
    browser.awaitText("An old version is in use by shop_web");
    fill("dialog textarea", "mistyped");
    browser.confirm();
    browser.awaitText("skep secret update password -");
    browser.evaluate(
        """
        const files = new DataTransfer();
        files.items.add(new File(['hunter2\\né'], 'password.txt'));
        const field = document.querySelector('dialog [type=file]');
        field.files = files.files;
        field.dispatchEvent(new Event('change'));
        """);
    browser.awaitText("10 bytes");
    assertThat(textOf("dialog .primary")).as("the preview is outdated").contains("Preview");
    browser.confirm();
    browser.awaitText("Update secret and 1 service");
    assertThat(textOf("dialog .diff h3")).as("the same bytes").doesNotContain("secret");
    submit();

    await(() -> !bed.skep("secret ls").contains("OUTDATED"));
    assertThat(bed.skep("audit")).contains("PATCH").doesNotContain("hunter2");
  }

  private static void chooseSnapshot() {
    browser.click("Restore");
    browser.await("the snapshots", "document.querySelector('[name=snapshot]')");
    browser.evaluate("document.querySelector('[name=snapshot]').click()");
    browser.awaitText("The data of shop_data on node-1 will be replaced");
  }

  /** Blocks the next call of a restic command until the returned latch is opened. */
  private static CountDownLatch block(String command) {
    CountDownLatch resume = new CountDownLatch(1);
    restic.reset();
    restic.afterNext(
        command,
        result -> {
          resume.await();
          return result;
        });
    return resume;
  }

  @Test
  void volumeIsRestoredAfterAConfirmationByName() throws IOException {
    bed.manager().volumes(SELF).put(VOLUME, NEWER);
    show("volumes/" + VOLUME, "KiB");
    assertThat(textOf(".table tbody tr")).containsPattern("shop_db\\s+\\w+ ago");
    browser.click(VOLUME);
    chooseSnapshot();
    browser.awaitText("The tasks of shop_db will be stopped");
    fill("[name=confirmation]", "shop_dat");
    assertThat(textOf("dialog .primary:disabled")).isEqualTo("Restore");
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    fill("[name=confirmation]", VOLUME);

    CountDownLatch download = block("restore");
    submit();
    browser.click("Cancel restore");
    submit();
    download.countDown();
    browser.await("the cancellation", "document.querySelector('[aria-label=Restores] .error')");
    assertThat(bed.manager().volumes(SELF).get(VOLUME)).isEqualTo(NEWER);

    chooseSnapshot();
    fill("[name=confirmation]", VOLUME);
    submit();
    browser.awaitText("the node's previous data is in volume");
    assertThat(bed.manager().volumes(SELF).get(VOLUME)).isEqualTo(SAVED);
  }

  @Test
  void restoreThatAbandonsALostNodeShowsTheRefusal() {
    Id lost = bed.manager().join("node-3");
    bed.manager().volumes(lost).put("shop_files", SAVED);
    restic.install(bed.manager().volumes(lost));
    await(() -> bed.state().node(lost).orElseThrow().description().hasLocalVolume("shop_files"));
    bed.skep("service create --name files --mount src=shop_files,dst=/data -d files:1");
    await(() -> bed.state().volumeByName("shop_files").map(Volume::node).isPresent());
    bed.skep("backup run --wait nightly");
    bed.manager().failNode(lost);
    show("volume/shop_files", "down");
    browser.click("Restore");
    browser.await("the snapshots", "document.querySelector('[name=snapshot]')");
    browser.evaluate("document.querySelector('[name=snapshot]').click()");
    fill("[name=confirmation]", "shop_files");
    browser.confirm();

    browser.awaitText("are lost to its services");
    assertThat(textOf("dialog")).contains("will be restored on another node");
    assertThat(textOf("dialog .command")).endsWith("shop_files --force");
    assertThat(textOf("dialog .primary")).isEqualTo("Restore anyway");
    submit();
    browser.awaitText("succeeded");
    browser.discardConsoleMessages("Failed to load resource");
  }

  private static void commitCopy(Token token, String name, String createdBy) {
    Metadata meta = Metadata.of(Id.random(new SecureRandom()), name, Map.of());
    bed.commit(
        new Mutation.Put(token.withMeta(meta).withAccess(Access.VIEWER).withCreatedBy(createdBy)));
  }

  @Test
  void tokenIsShownOnceAndItsRevocationIsAudited() throws IOException {
    show("tokens", "Create token");
    browser.click("Create token");
    fill("[name=name]", "pipeline");
    fill("[name=role]", "deployer");
    fill("[name=stacks]", "shop, shop-*");
    browser.awaitText("create pipeline --role deployer --stack shop --stack 'shop-*' --ttl 90d");
    browser.confirm();
    browser.awaitText("cannot be shown again");
    String text = textOf(".token");
    submit();
    browser.awaitText("Stacks: shop, shop-*");
    assertThat(pageContent()).doesNotContain(text);
    Token token =
        (Token)
            bed.state()
                .resources(Kind.TOKEN)
                .filter(it -> it.meta().name().equals("pipeline"))
                .findFirst()
                .orElseThrow();
    assertThat(text).startsWith("SKEPTKN-");
    assertThat(token.expiresAt()).isAfter(Instant.now().plus(Duration.ofDays(89)));

    commitCopy(token, "child", "token:pipeline");
    commitCopy(token, "grandchild", "token:child");

    show("tokens", "grandchild");
    fill("[aria-label='Search tokens']", "pipeline deployer");
    browser.await("one token", "document.querySelectorAll('tbody tr').length === 1");
    browser.click("Revoke");
    browser.awaitText("skep token revoke pipeline");
    browser.awaitText("stay valid until you revoke them too: child, grandchild.");
    submit();
    show("audit", "POST /skep/v1/tokens");
    fill("[name=search]", "tokens/pipeline");
    browser.click("Search");
    browser.await("one record", "document.querySelectorAll('.audit li').length === 1");
    assertThat(textOf(".audit li")).contains("succeeded", "DELETE /skep/v1/tokens/pipeline");
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
  }

  @Test
  void longImageNameFitsAndNothingIsBlankWhileItLoads() {
    show("services", "web:amd64-0123456789ab");
    assertThat(textOf(".image")).doesNotContain("0123456789abc");
    for (int width : List.of(390, 1440)) {
      browser.setViewport(width, 900);
      browser.await(
          "the table to fit into " + width,
          "document.querySelector('.table table').getBoundingClientRect().right < " + width);
    }
    show("service/shop_db", "Configuration");
    browser.await(
        "a placeholder",
        "getComputedStyle(document.querySelector('.lines'), '::before').content.includes('…')");
    browser.evaluate("window.realFetch = fetch; window.fetch = () => new Promise(() => {}); 0");
    try {
      show("", "Managers");
      show("secrets", "Loading…");
    } finally {
      browser.evaluate("window.fetch = realFetch; 0");
    }
    show("nodes", "/ 100 GiB");
  }

  private static void signedInAs(String name, Access access, Runnable checks) throws IOException {
    browser.evaluate("fetch('/sign-out', {method: 'POST'}).then(() => {})");
    try {
      browser.open(browser.evaluate("location.origin").text() + "/");
      fill("[name=token]", bed.createToken(name, access));
      browser.click("Sign in");
      browser.awaitPage("the user", "document.querySelector('.identity')");
      // The sign-in page has status 401, and the previous page can try to reconnect.
      browser.discardConsoleMessages("");
      checks.run();
      show("volume/" + VOLUME, "Copies");
      assertThat(textOf("main .buttons")).isEmpty();
      show("nodes", "Availability");
      assertThat(textOf(".tabs a")).isEqualTo("Nodes,Events");
      show("tokens", "requires the admin role");
      show("secret/password", "Retained versions");
      assertThat(textOf("main .buttons")).isEmpty();
      show("audit", "requires the admin role");
    } finally {
      browser.open(bed.newLink());
    }
  }

  @Test
  void viewerSeesNeitherActionsNorAdministrationPages() throws IOException {
    signedInAs(
        "ann",
        Access.VIEWER,
        () -> {
          show("secrets", "Used by");
          assertThat(textOf("main .buttons")).isEmpty();
          assertThat(textOf(".tabs a"))
              .isEqualTo("Stacks,Services,Outdated images,Secrets,Configs,Git");
        });
  }

  @Test
  void deployerCreatesAndUpdatesOnlyTheSecretsOfItsStacks() throws IOException {
    signedInAs(
        "ci",
        Access.deployer(List.of("sh*")),
        () -> {
          show("secrets", "Used by");
          browser.click("Create secret");
          fill("[name=name]", "shop_key");
          fill("dialog textarea", "one");
          fill("[name=stack]", "other");
          browser.awaitText("namespace=other");
          assertThat(textOf("dialog .primary:disabled")).isEqualTo("Create");
          fill("[name=stack]", "shop");
          submit();
          browser.click("shop_key");
          browser.click("Update");
          fill("dialog textarea", "other");
          browser.confirm();
          browser.awaitText("skep secret update shop_key -");
          submit();
          browser.awaitText("5 B");
        });
  }

  @Test
  void floatingAddressShowsItsHolderAndFollowsAMove() throws IOException {
    show("floatingaddresses", "kind: FloatingAddress");
    FloatingAddress address =
        new FloatingAddress(
            Metadata.of(Samples.id("entry"), "entry", Map.of()),
            new FloatingAddress.Spec("192.168.77.50", "", List.of(), null),
            1);
    bed.commit(new Mutation.Put(address));
    try {
      String first = moveAddressTo(SELF);
      browser.awaitText("192.168.77.50");
      browser.click("entry");
      await(() -> textOf("main dl a").equals(first));
      browser.awaitText("the node can take over");

      String second = moveAddressTo(InMemoryManager.OTHER);
      await(() -> textOf("main dl a").equals(second));
      assertThat(textOf("[aria-label=Nodes]")).containsPattern(second + "\\s+eth0\\s+holding");
      assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    } finally {
      bed.commit(new Mutation.Delete(address.kind(), address.id()));
    }
  }

  /** Reports the only floating address for all nodes, and returns the name of its holder. */
  private static String moveAddressTo(Id holder) {
    FloatingAddress address = bed.state().floatingAddresses().findFirst().orElseThrow();
    for (Node node : bed.state().nodesById()) {
      FloatingAddressStatus status =
          FloatingAddressStatus.ready(address.id(), AddressReports.versionOf(bed.state(), address))
              .withInterfaceName("eth0")
              .withHeldSince(node.id().equals(holder) ? Instant.now() : null);
      NodeNetworkStatus network =
          NodeNetworkStatus.healthy(1500).withFloatingAddresses(List.of(status));
      bed.commit(new Mutation.DescribeNode(node.id(), node.description().withNetwork(network)));
    }
    return bed.state().node(holder).orElseThrow().meta().name();
  }
}
