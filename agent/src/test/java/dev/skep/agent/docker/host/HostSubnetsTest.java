package dev.skep.agent.docker.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.docker.host.HostSubnets.Subnet;
import dev.skep.api.value.Cidr;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostSubnetsTest {
  @ParameterizedTest(name = "{0} with {1} on {2}: {3}")
  @CsvSource({
    "10.0.1.0/24, 10.0.0.0/16, eth0, rejected",
    "10.0.0.0/16, 10.0.1.0/24, eth0, rejected",
    "10.0.1.0/24, 10.0.2.0/24, eth0, accepted",
    "10.0.1.0/24, 10.0.1.0/24, br-0123, accepted",
    "10.0.1.0/24, 10.0.1.0/24, skep4096, accepted"
  })
  void rejectsSubnetThatOverlapsHostSubnet(
      String desired, String hostSubnet, String device, String expected) {
    HostSubnets host = new HostSubnets(List.of(new Subnet(device, Cidr.parse(hostSubnet))));

    assertThat(host.findOverlap(Cidr.parse(desired)).isPresent())
        .isEqualTo(expected.equals("rejected"));
  }
}
