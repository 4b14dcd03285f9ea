package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredFloatingAddress;
import dev.skep.api.model.FloatingAddress;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FloatingAddressDocumentTest {
  private static ReadResult read(String spec) {
    String text =
        "apiVersion: skep.dev/v1\nkind: FloatingAddress\nmetadata: {name: a}\nspec: " + spec;
    return ApplySetReader.read(
        List.of(new ManifestFile("a.yml", text, "/git/a.yml", false)),
        Inputs.none(),
        Inputs.none(),
        new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static FloatingAddress.Spec spec(String text) {
    return ((ReadResult.Accepted) read(text))
        .state()
        .all(DesiredFloatingAddress.class)
        .getFirst()
        .spec();
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.50, 10.0.0.50",
    "FD00:0:0:0:0:0:0:0050, fd00::50",
    "fd00:0:0:1:0:0:0:1, fd00:0:0:1::1",
    "fd00:0:0:1:1:0:0:1, fd00::1:1:0:0:1",
    "fd00::1:1:1:1:1:1, fd00:0:1:1:1:1:1:1",
    "fd00:10::, fd00:10::"
  })
  void addressIsStoredInCanonicalForm(String written, String stored) {
    assertThat(spec("{address: '" + written + "'}").address()).isEqualTo(stored);
  }

  @Test
  void stringCommandRunsInAShellWithoutInterpolation() {
    assertThat(spec("{onMove: {image: a, command: 'echo $A'}}").onMove())
        .isEqualTo(
            new FloatingAddress.Hook(
                "a", List.of("sh", "-c", "echo $A"), Map.of(), Map.of(), Duration.ofMinutes(1)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {interface: eth0}                                  | set 'address', 'onMove' or both
          {address: "", onMove: {image: a, command: b}}      | is not an IP address
          {address: 10.0.0.5/24}                             | without a prefix length
          {address: 010.0.0.5}                               | is not an IP address
          {address: localhost}                               | is not an IP address
          {address: "fd00::1%eth0"}                          | is not an IP address
          {address: "::ffff:10.0.0.5"}                       | is not an IP address
          {address: 127.0.0.2}                               | is a loopback address
          {address: "::1"}                                   | is a loopback address
          {address: 224.0.0.18}                              | is a multicast address
          {address: "ff02::12"}                              | is a multicast address
          {address: 169.254.1.1}                             | is a link-local address
          {address: "fe80::1"}                               | is a link-local address
          {address: 0.0.0.0}                                 | is a reserved address
          {address: "::"}                                    | is a reserved address
          {address: 255.255.255.255}                         | is a reserved address
          {address: 10.0.0.5, interface: "a b"}              | name of a network interface
          {address: 10.0.0.5, interface: "a\\n"}             | name of a network interface
          {address: 10.0.0.5, placement: {constraints: [x]}} | invalid constraint
          {onMove: {image: a}}                               | command
          {onMove: {image: a, command: []}}                  | must not be empty
          {onMove: {image: a, command: b, timeout: 1h}}      | between 1s and 10m
          {onMove: {image: a, command: b, secrets: {SKEP_A: c}}}                 | is reserved
          {onMove: {image: a, command: b, secrets: {A: c}, environment: {A: d}}} | is also set
          """)
  void rejectsInvalidSpec(String spec, String problem) {
    ReadResult result = read(spec);

    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
    assertThat(result.problems()).singleElement().asString().contains(problem);
  }
}
