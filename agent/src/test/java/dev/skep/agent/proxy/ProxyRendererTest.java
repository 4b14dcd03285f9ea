package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static dev.skep.agent.proxy.ProxyFixtures.ingress;
import static dev.skep.agent.proxy.ProxyFixtures.withUser;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProxyRendererTest {
  private static final Route ROUTE = Route.of("a.test", 80);
  private static final String INJECTED = "x\n  injected";

  private static RenderedConfig render(ProxyConfig config) {
    return ProxyRenderer.render(config, Map.of(), ingress(), ProxyLayout.CONTAINER);
  }

  @Test
  void versionDependsOnRoutesButNotOnTasks() {
    ProxyConfig config = config(host("", entry(ROUTE)));
    String version = render(config).version();

    assertThat(version).hasSize(64);
    assertThat(
            ProxyRenderer.render(config, Map.of(), ingress(SERVING), ProxyLayout.CONTAINER)
                .version())
        .isEqualTo(version);
    assertThat(render(config(host("", entry(ROUTE.withPort(81))))).version()).isNotEqualTo(version);
  }

  @Test
  void versionDependsOnCertificates() {
    String first = "a".repeat(64);
    String second = "b".repeat(64);
    Map<String, Bytes> pems = Map.of(first, Bytes.utf8("1"), second, Bytes.utf8("2"));
    RenderedConfig before =
        ProxyRenderer.render(
            config(host(first, entry(ROUTE))), pems, ingress(), ProxyLayout.CONTAINER);
    RenderedConfig after =
        ProxyRenderer.render(
            config(host(second, entry(ROUTE))), pems, ingress(), ProxyLayout.CONTAINER);

    assertThat(after.version()).isNotEqualTo(before.version());
    assertThat(after.files()).containsKey(second + ".pem").doesNotContainKey(first + ".pem");
  }

  @Test
  void skipsInvalidValues() {
    RenderedConfig rendered =
        render(
            config(
                    host("", entry(Route.of(INJECTED, 80))),
                    host(
                        INJECTED,
                        entry(ROUTE.withPath("/" + INJECTED)),
                        entry(ROUTE.withPort(0).withRedirect("https://" + INJECTED)),
                        entry(ROUTE.withPath("/allow").withAllow(List.of(INJECTED))),
                        entry(ROUTE.withPath("/k").withResponseHeaders(Map.of(INJECTED, "a"))),
                        entry(ROUTE.withPath("/v").withResponseHeaders(Map.of("A", INJECTED))),
                        withUser(ROUTE.withPath("/name"), INJECTED, ProxyFixtures.HASH),
                        withUser(ROUTE.withPath("/hash"), "ann", INJECTED)))
                .withTrustedProxies(List.of(INJECTED))
                .withProxyProtocol(List.of(INJECTED))
                .withAcmeThumbprint(INJECTED));

    assertThat(rendered.text())
        .doesNotContain("injected", "userlist")
        .contains("acl allowed always_false", "http-request auth realm a.test if TRUE");
    assertThat(rendered.files().values())
        .noneMatch(file -> new String(file.toArray(), StandardCharsets.UTF_8).contains("injected"));
  }

  @Test
  void longTimeoutAppliesOnlyToTheClientsOfItsRoute() {
    Route slow = ROUTE.withPath("/slow").withTimeout(Duration.ofHours(1));

    RenderedConfig rendered = render(config(host("", entry(ROUTE), entry(slow))));

    assertThat(rendered.text())
        .contains("timeout client 300000ms", "timeout server 3600000ms", "timeout server 60000ms");
    assertThat(rendered.files().values())
        .contains(Bytes.utf8(BackendName.of(entry(slow)) + " 3600000\n"));
  }

  @Test
  void alertsOmitProcessIdsAndHashes() {
    String output =
        "[NOTICE]   (7) : version\n[ALERT]    (7) : bad user '%s'\n".formatted(ProxyFixtures.HASH);

    assertThat(ConfigInstaller.alerts(output)).isEqualTo("bad user '***'");
  }

  @Test
  void routesWithTheSameUsersShareTheirList() {
    ProxyConfig config =
        config(
            host(
                "",
                withUser(ROUTE.withPath("/a"), "ann", ProxyFixtures.HASH),
                withUser(ROUTE.withPath("/b"), "ann", ProxyFixtures.HASH),
                withUser(ROUTE.withPath("/c"), "bob", ProxyFixtures.HASH)));

    assertThat(render(config).text()).containsOnlyOnce("user ann ").containsOnlyOnce("user bob ");
  }
}
