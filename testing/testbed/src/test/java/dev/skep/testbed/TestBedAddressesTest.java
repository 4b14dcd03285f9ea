package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TestBedAddressesTest {
  private final TestBedAddresses addresses = new TestBedAddresses(7);

  @Test
  void derivesNameAndAddressesFromTestBedNumber() {
    assertThat(addresses.name()).isEqualTo("testbed7");
    assertThat(addresses.host(3)).isEqualTo("10.87.7.3");
    assertThat(addresses.registry()).isEqualTo("10.87.7.250");
    assertThat(addresses.gateway()).isEqualTo("10.87.7.254");
  }

  @Test
  void detectsOverlapWithLargerOrSmallerSubnet() {
    assertThat(addresses.overlaps(List.of("10.0.0.5/8"))).isTrue();
    assertThat(addresses.overlaps(List.of("10.87.7.9/24"))).isTrue();
    assertThat(addresses.overlaps(List.of("192.168.0.1/24", "10.87.7.130/25"))).isTrue();
  }

  @Test
  void unrelatedSubnetsDoNotOverlap() {
    assertThat(addresses.overlaps(List.of("10.87.6.254/24", "127.0.0.1/8", "192.168.0.1/16")))
        .isFalse();
  }

  @Test
  void derivesStableMacAddressFromIpAddress() {
    assertThat(VirtualSwitch.hardwareAddress("10.87.7.250")).isEqualTo("02:53:6b:57:07:fa");
  }
}
