package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.Ingress;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.wire.compose.IngressSpecs;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IngressDocumentTest {
  private static final String HEADER =
      "apiVersion: skep.dev/v1\nkind: Ingress\nmetadata: {name: default}\n";

  private static ReadResult read(String text) {
    Inputs inputs = Inputs.none();
    return ApplySetReader.read(
        List.of(new ManifestFile("a.yml", text, "/git/a.yml", false)),
        inputs,
        inputs,
        new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static Ingress.Spec spec(String text) {
    return switch (read(text)) {
      case ReadResult.Accepted accepted ->
          accepted.state().all(DesiredIngress.class).getFirst().spec();
      case ReadResult.Rejected rejected -> throw new AssertionError(rejected.problems().toString());
    };
  }

  private static Problem error(String text) {
    ReadResult result = read(text);
    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
    assertThat(result.problems()).hasSize(1);
    return result.problems().getFirst();
  }

  @Test
  void omittedFieldsHaveTheirDefaults() {
    assertThat(spec(HEADER)).isEqualTo(Ingress.Spec.DEFAULTS);
    assertThat(spec(HEADER + "spec:\n")).isEqualTo(Ingress.Spec.DEFAULTS);
    assertThat(spec(HEADER + "spec: {placement: {}, acme: {}}")).isEqualTo(Ingress.Spec.DEFAULTS);
  }

  @Test
  void readsAllFieldsAndWritesThemBack() {
    Ingress.Spec spec =
        spec(
            HEADER
                + """
                spec:
                  image: docker.io/library/haproxy:3.4
                  placement: {constraints: [node.labels.edge == true]}
                  httpPort: 8080
                  httpsPort: 8443
                  trustedProxies: [10.0.0.0/8, "fd00::1"]
                  proxyProtocol: [10.1.0.0/24]
                  accessLog: true
                  persistConfig: true
                  acme:
                    directory: https://ca.example:14000/dir
                    email: ops+tls@example.com
                    selfCheck: false
                """);

    assertThat(spec)
        .isEqualTo(
            new Ingress.Spec(
                "haproxy:3.4",
                List.of("node.labels.edge == true"),
                8080,
                8443,
                List.of("10.0.0.0/8", "fd00::1"),
                List.of("10.1.0.0/24"),
                true,
                new Ingress.Acme("https://ca.example:14000/dir", "ops+tls@example.com", "", false),
                true));
    assertThat(spec(HEADER + "spec: " + JsonWriter.compact(IngressSpecs.toTree(spec))))
        .isEqualTo(spec);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          image: HAProxy                                  | must be lowercase
          image: ""                                       | invalid image reference
          placement: {constraints: [edge]}                | invalid constraint 'edge'
          httpPort: 0                                     | httpPort
          httpsPort: 65536                                | httpsPort
          httpPort: 443                                   | are both 443
          httpsPort: 80                                   | are both 80
          trustedProxies: [lb.example.com]                | is not an IP address
          trustedProxies: [10.0.0.0/33]                   | is not an IP address
          proxyProtocol: [lb]                             | is not an IP address
          proxyProtocol: ["fd00::1"]                      | connect to the nodes over IPv4
          acme: {directory: "http://ca.example/dir"}      | must start with https://
          acme: {directory: "https://u:hunter2@ca.example"} | must not contain a user name
          acme: {directory: "https:///dir"}               | invalid host
          acme: {email: "mailto:ops@example.com"}         | one email address
          acme: {email: "a@example.com,b@example.com"}    | one email address
          acme: {ca: ca.pem}                              | does not contain a certificate
          acme: {dns: {provider: a}}                      | hosts
          acme: {dns: {provider: --x, hosts: [a.test]}}   | code of a DNS provider
          acme: {dns: {provider: a, hosts: ["*.test"]}}   | not a lowercase DNS name or a wildcard
          acme: {dns: {provider: a, hosts: [a], environment: {API_TOKEN: hunter2}}} | may be a credential
          acme: {dns: {provider: a, hosts: [a], secrets: {API_TOKEN: hunter2=}}} | not its content
          acme: {dns: {provider: a, hosts: [a], environment: {A: b}, secrets: {A: b}}} | also set in
          acme: {dns: {provider: a, hosts: [a], secrets: {a=b: c}}} | name of a variable
          accesslog: true                                 | accessLog
          """)
  void rejectsInvalidFieldAtItsLine(String field, String message) {
    Problem error = error(HEADER + "spec:\n\n  " + field);

    assertThat(error.message()).contains(message).doesNotContain("hunter2");
    assertThat(error.line()).isEqualTo(6);
  }

  @Test
  void rejectsTooManyTrustedProxies() {
    List<String> ranges = Collections.nCopies(RouteRules.MAX_ADDRESS_RANGES + 1, "10.0.0.1");

    assertThat(error(HEADER + "spec: {trustedProxies: " + ranges + "}").message())
        .contains("more than 64 entries");
  }

  @Test
  void clusterHasOneIngressNamedDefault() {
    assertThat(error(HEADER.replace("default", "edge")).message()).contains("default");
    assertThat(error(HEADER + "---\n" + HEADER).message()).contains("already defined");
  }
}
