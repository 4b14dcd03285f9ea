package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Samples;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.validation.rules.Rule;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.validation.rules.Violation;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RouteRulesTest {
  private static final Route ROUTE = Route.of("shop.example.com", 8000);
  private static final Route REDIRECT = ROUTE.withPort(0);

  private static List<Rule> violated(Route... routes) {
    return ServiceRules.check(Samples.spec("web", 1).withRoutes(List.of(routes))).stream()
        .map(Violation::rule)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a", "localhost", "1.a-b.example.com", "xn--bcher-kva.example", "*.a.test"})
  void acceptsDnsNames(String host) {
    assertThat(violated(ROUTE.withHost(host))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "A.com", "a..com", "-a.com", "a-.com", "a.com.", "a_b", "10.0.0.1", "bü.de"})
  void rejectsOtherHosts(String host) {
    assertThat(violated(ROUTE.withHost(host))).containsExactly(Rule.ROUTE_HOST);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"*", "*.", "*.com", "*a.b.com", "a.*.b.com", "*.*.b.com", "*.0.0.1", "*.a.com b"})
  void rejectsOtherWildcards(String host) {
    assertThat(violated(ROUTE.withHost(host))).containsExactly(Rule.WILDCARD_ROUTE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"\n", "\r", "\t", "\0", " ", "\"", "'", "#", "%[", "$", "\\", ",", "{", ")", "?"})
  void rejectsCharactersThatHaveAMeaningInTheProxyConfiguration(String text) {
    for (String suffix : List.of(text, text + "a")) {
      assertThat(violated(ROUTE.withHost("a" + suffix))).containsExactly(Rule.ROUTE_HOST);
      assertThat(violated(ROUTE.withPath("/a" + suffix))).containsExactly(Rule.ROUTE_PATH);
      assertThat(violated(ROUTE.withAllow(List.of("::1" + suffix))))
          .containsExactly(Rule.ADDRESS_RANGE);
      for (String url : List.of("https://a", "https://a/b")) {
        assertThat(violated(REDIRECT.withRedirect(url + suffix)))
            .containsExactly(Rule.REDIRECT_URL);
      }
    }
  }

  @Test
  void messagesContainNoControlCharacters() {
    String value = "a\n\033[0m";
    Route route = REDIRECT.withHost(value).withPath(value).withRedirect(value);

    assertThat(ServiceRules.check(Samples.spec("web", 1).withRoutes(List.of(route, route))))
        .isNotEmpty()
        .allSatisfy(
            violation -> assertThat(violation.manifestMessage()).doesNotContain("\n", "\033"));
  }

  @ParameterizedTest
  @CsvSource({
    "/.well-known/a_b~@-, true",
    "/..a, true",
    "a, false",
    "/a/, false",
    "//a, false",
    "/a/.., false",
    "/./a, false"
  })
  void pathConsistsOfWholeSegments(String path, boolean valid) {
    assertThat(violated(ROUTE.withPath(path)).isEmpty()).isEqualTo(valid);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1, true",
    "0.0.0.0/0, true",
    "fd00::/128, true",
    "10.0.0.0/33, false",
    "::/129, false",
    "010.0.0.1, false",
    "10.1, false",
    "256.0.0.1, false",
    "::1.2.3.4, false",
    "cafe, false"
  })
  void addressRangesHaveOneNotation(String range, boolean valid) {
    assertThat(RouteRules.isAddressRange(range)).isEqualTo(valid);
  }

  @Test
  void boundsSizesAndDurations() {
    assertThat(violated(ROUTE.withHost("a".repeat(64)))).containsExactly(Rule.ROUTE_HOST);
    assertThat(violated(ROUTE.withHost("a.".repeat(9_999) + "a"))).containsExactly(Rule.ROUTE_HOST);
    assertThat(violated(ROUTE.withPath("/a".repeat(9_999)))).containsExactly(Rule.ROUTE_PATH);
    assertThat(violated(ROUTE.withPort(65_536))).containsExactly(Rule.ROUTE_PORT);
    assertThat(violated(ROUTE.withTimeout(Duration.ZERO))).containsExactly(Rule.ROUTE_TIMEOUT);
    assertThat(violated(ROUTE.withAllow(Collections.nCopies(65, "::1"))))
        .containsExactly(Rule.ADDRESS_RANGE_COUNT);
  }

  @Test
  void rejectsRedirectWithPortOrToItself() {
    assertThat(violated(ROUTE.withRedirect("https://a"))).containsExactly(Rule.REDIRECT_WITH_PORT);
    Route loop = REDIRECT.withRedirect("https://shop.example.com");
    assertThat(violated(loop)).containsExactly(Rule.REDIRECT_LOOP);
    assertThat(violated(loop.withPath("/old"))).containsExactly(Rule.REDIRECT_LOOP);
    assertThat(violated(loop.withPath("/old").withStripPrefix(true))).isEmpty();
    assertThat(violated(REDIRECT.withRedirect("https://shop.example.com.au"))).isEmpty();
    Route toApp = loop.withRedirect("https://shop.example.com/app");
    assertThat(violated(toApp)).containsExactly(Rule.REDIRECT_LOOP);
    assertThat(violated(toApp, ROUTE.withPath("/app"))).isEmpty();
  }

  @Test
  void routesOfAHostMustAgreeOnTls() {
    Route own = ROUTE.withTlsCertificate(Route.secret("c")).withTlsKey(Route.secret("k"));

    assertThat(violated(own, own.withPath("/a"))).isEmpty();
    assertThat(violated(ROUTE, ROUTE.withPath("/a").withTls(Route.Tls.ACME))).isEmpty();
    assertThat(violated(own, ROUTE.withPath("/a"))).containsExactly(Rule.ROUTE_TLS_CONFLICT);
    assertThat(violated(own.withTlsKey(null))).containsExactly(Rule.CERTIFICATE_WITHOUT_KEY);
    assertThat(violated(own.withTls(Route.Tls.NONE))).containsExactly(Rule.CERTIFICATE_WITH_TLS);
    assertThat(violated(ROUTE, ROUTE)).containsExactly(Rule.DUPLICATE_ROUTE);
  }
}
