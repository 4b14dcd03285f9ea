package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Ingress, from the manifest to the CLI output. */
class CliIngressTest {
  private static final String INGRESS =
      """
      apiVersion: skep.dev/v1
      kind: Ingress
      metadata: {name: default, labels: {team: ops}}
      spec:
        placement: {constraints: [node.role == manager]}
        httpsPort: 8443
        trustedProxies: [10.0.0.0/8]
        acme: {email: ops@example.com, selfCheck: false}
      """;

  private static final String WITH_DNS =
      INGRESS.replace(
          "selfCheck: false",
          "dns: {provider: cloudflare, hosts: ['*.example.com'], secrets: {TOKEN: token}}");

  private final CliFixture cli;

  CliIngressTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private String apply(String manifest) throws IOException {
    cli.write("ingress.yml", manifest);
    return cli.runOk("apply", "-f", "ingress.yml");
  }

  @Test
  void clusterWithoutIngressShowsDefaultsButDoesNotExportThem() {
    assertThat(cli.runOk("get", "ingress")).containsPattern("haproxy:\\S+ +80 +443 +all +defaults");
    assertThat(cli.runOk("describe", "ingress")).contains("Source:\t\tdefaults", "letsencrypt.org");
    assertThat(cli.runOk("get", "ingress", "-o", "yaml")).contains("httpsPort: 443");
    assertThat(cli.runOk("get", "all", "-o", "yaml")).doesNotContain("kind: Ingress");
  }

  @Test
  void appliedIngressIsShownAndDeleted() throws IOException {
    assertThat(apply(INGRESS)).contains("ingress", "default");

    assertThat(cli.runOk("get", "ingress"))
        .containsPattern("80 +8443 +node.role == manager +manifest");
    assertThat(cli.runOk("describe", "ingress", "default"))
        .contains("team=ops", "10.0.0.0/8", "ops@example.com", "Self-check:\tdisabled");
    assertThat(cli.runOk("describe", "set", "default")).containsPattern("ingress +default");

    assertThat(cli.runOk("delete", "-f", "ingress.yml")).contains("ingress", "default");
    assertThat(cli.runOk("get", "ingress")).contains("defaults");
  }

  @Test
  void exportedIngressAppliesWithoutChanges() throws IOException {
    apply(INGRESS);
    String exported = cli.runOk("get", "ingress", "-o", "yaml");

    cli.write("ingress.yml", exported);

    assertThat(cli.skep("diff", "-f", "ingress.yml").code()).isZero();
    assertThat(cli.runOk("get", "all", "-o", "yaml")).contains(exported);
  }

  @Test
  void diffShowsFieldThatReturnsToItsDefault() throws IOException {
    apply(INGRESS);
    cli.write("ingress.yml", INGRESS.replace("  httpsPort: 8443\n", ""));

    CliResult diff = cli.skep("diff", "-f", "ingress.yml");

    assertThat(diff.code()).isEqualTo(1);
    assertThat(diff.out()).containsPattern("httpsPort.*8443.* 443");
  }

  @Test
  void secretOfTheDnsProviderIsDeletedOnlyWithTheIngress() throws IOException {
    String secret =
        "---\napiVersion: skep.dev/v1\nkind: Secret\nmetadata: {name: token}\nspec: {content: x}\n";
    cli.write("all.yml", WITH_DNS + secret);
    cli.write("pruned.yml", WITH_DNS);
    cli.runOk("apply", "--set", "edge", "-f", "all.yml");

    assertThat(cli.runOk("describe", "ingress")).contains("cloudflare", "*.example.com");
    assertThat(cli.skep("secret", "rm", "token").err()).contains("in use by the Ingress");
    assertThat(cli.skep("apply", "--set", "edge", "--prune", "-f", "pruned.yml").err())
        .contains("in use by the Ingress");
    cli.runOk("delete", "--set", "edge", "-f", "all.yml");
    assertThat(cli.runOk("secret", "ls", "-q")).isEmpty();
  }

  @Test
  void wildcardRouteNeedsItsHostInTheIngress() throws IOException {
    cli.write("shop.yml", "services: {web: {image: web, x-skep: {routes: ['*.example.com']}}}");
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop");

    assertThat(cli.runOk("route", "ls")).contains("https://*.example.com", "DnsProviderMissing");
    assertThat(cli.skep("route", "renew", "*.example.com").err()).contains("acme.dns.hosts");
    apply(WITH_DNS);
    assertThat(cli.runOk("route", "ls")).doesNotContain("DnsProviderMissing");
    cli.runOk("route", "renew", "*.example.com");
  }
}
