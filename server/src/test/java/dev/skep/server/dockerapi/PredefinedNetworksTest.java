package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import java.util.List;
import org.junit.jupiter.api.Test;

class PredefinedNetworksTest {
  private static final Id CLUSTER = new Id(1, 2);

  private static List<String> onWorker(String... localNetworks) {
    return PredefinedNetworks.onWorker(
            CLUSTER,
            List.of(localNetworks).stream()
                .map(localNetwork -> (Mapping) JsonReader.read(localNetwork))
                .toList())
        .map(network ->
            String.join(
                " ",
                network.text("Id"),
                network.text("Name"),
                network.text("Driver"),
                network.text("Scope"),
                network.text("Ingress")))
        .toList();
  }

  @Test
  void workerAlwaysListsIngressNetwork() {
    assertThat(onWorker())
        .containsExactly(Id.derive(CLUSTER, "ingress") + " ingress overlay swarm true");
  }

  @Test
  void workerFindsListedNetworkByNameIdOrIdPrefix() {
    String ingress = Id.derive(CLUSTER, "ingress").toString();
    for (String ref : List.of("ingress", ingress, ingress.substring(0, 12))) {
      assertThat(PredefinedNetworks.find(PredefinedNetworks.onWorker(CLUSTER, List.of()), ref))
          .as(ref)
          .isPresent();
    }
    assertThat(PredefinedNetworks.find(PredefinedNetworks.onWorker(CLUSTER, List.of()), "ing"))
        .isEmpty();
  }

  @Test
  void workerListsLocalBridgesAsOverlayNetworks() {
    String localNetwork =
        """
        {"Name":"%s","Id":"e%s","Driver":"bridge","Scope":"local","Ingress":false,
         "Labels":{"dev.skep.network":"%s"}}\
        """;
    assertThat(
            onWorker(
                localNetwork.formatted("back", 1, "n1"),
                localNetwork.formatted("ingress", 2, "n2")))
        .containsExactly("n1 back overlay swarm false", "n2 ingress overlay swarm true");
  }
}
