package dev.skep.agent.docker;

import static dev.skep.agent.Tasks.onNetwork;
import static dev.skep.agent.Tasks.overlay;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndpointsTest {
  private static Endpoints endpointsFor(String names) {
    Overlay[] overlays =
        Stream.of(names.split(" ")).map(EndpointsTest::network).toArray(Overlay[]::new);
    return Endpoints.of(onNetwork(Tasks.task(1), overlays), List.of(overlays), Overlay::name);
  }

  private static Overlay network(String name) {
    return switch (name) {
      case "front" -> overlay(1, name);
      case "back" -> Tasks.internal(overlay(2, name));
      default -> overlay(3, name);
    };
  }

  @ParameterizedTest(name = "networks {0}: default route via {1}, DNS server {2}")
  @CsvSource({
    "front,              front,   10.77.1.1",
    "back front ingress, front,   10.77.2.1",
    "ingress front,      front,   10.77.1.1",
    "ingress,            ingress, 10.77.3.1",
    "back ingress,       ingress, 10.77.2.1",
    "back,               '',      10.77.2.1"
  })
  void containerHasSingleDefaultGateway(String networks, String gatewayNetwork, String nameserver) {
    Endpoints endpoints = endpointsFor(networks);

    assertThat(endpoints.areAllInternal()).isEqualTo(gatewayNetwork.isEmpty());
    String first =
        EngineJson.written(endpoints.config(endpoints.all().size())).fields().entrySet().stream()
            .filter(entry -> entry.getValue().at("GwPriority").number() == 1)
            .map(Map.Entry::getKey)
            .findFirst()
            .orElse("");
    assertThat(first).isEqualTo(gatewayNetwork);
    assertThat(endpoints.nameserver()).contains(Ipv4.parse(nameserver));
  }

  @Test
  void derivesMacAddressFromIpAddress() {
    Tree endpoint = EngineJson.written(endpointsFor("front").config(1)).at("front");

    assertThat(endpoint.at("IPAMConfig").at("IPv4Address").text()).isEqualTo("10.77.1.101");
    assertThat(endpoint.at("MacAddress").text()).isEqualTo("02:42:0a:4d:01:65");
  }
}
