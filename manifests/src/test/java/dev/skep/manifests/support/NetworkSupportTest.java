package dev.skep.manifests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.manifests.TestManifests;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which network drivers, and which combinations of networks and ports, a file can use. */
class NetworkSupportTest {
  private static List<String> errors(String networks, String ports, String definition) {
    return TestManifests.errors(
        TestManifests.read(
            """
            services:
              app:
                image: x
                networks: [%s]
                ports: [%s]
            networks:
              host: {external: true}
              none: {external: true}
              bridge: {external: true}
              net: {%s}
            """
                .formatted(networks, ports, definition)));
  }

  @ParameterizedTest(name = "networks {0}, ports {1}, {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          net         | ''                                     | driver_opts: {encrypted: ""}
          net         | ''                                     | driver_opts: {encrypted: "true"}
          bridge, net | 8080:80                                | ''
          bridge      | 8080:80                                | ''
          host        | {target: 80, published: 80, mode: host} | ''
          none        | ''                                     | ''
          """)
  void acceptsSupportedNetworks(String networks, String ports, String definition) {
    assertThat(errors(networks, ports, definition)).isEmpty();
  }

  @ParameterizedTest(name = "{4}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          net          | ''      | driver: macvlan | 10 | driver macvlan is not supported
          net          | ''      | driver: ipvlan  | 10 | driver ipvlan is not supported
          host, net    | ''      | ''              | 4  | network host cannot be combined with network
          bridge, none | ''      | ''              | 4  | network none cannot be combined with network bridge
          host         | 8080:80 | ''              | 5  | cannot use the routing mesh
          none         | 8080:80 | ''              | 5  | network none cannot publish port 80
          host | {target: 80, published: 81, mode: host} | '' | 5 | cannot publish port 80 as 81
          net  | {target: 80, mode: host, x-skep: {preserve_client_ip: true}} | '' | 5 | only to routing mesh ports
          """)
  void rejectsUnsupportedNetworksWithTheLine(
      String networks, String ports, String definition, int line, String message) {
    assertThat(errors(networks, ports, definition))
        .singleElement()
        .asString()
        .startsWith(line + ":")
        .contains(message);
  }
}
