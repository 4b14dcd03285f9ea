package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import org.junit.jupiter.api.Test;

class InterfaceSysctlsTest {
  private static Mapping json(String text) {
    return (Mapping) JsonReader.read(text.replace('\'', '"'));
  }

  @Test
  void movesInterfaceSysctlsToMatchingEndpointAndKeepsOthers() {
    Mapping request =
        json(
            """
            {'HostConfig': {'NetworkMode': 'front', 'Sysctls': {
               'net.ipv4.conf.eth1.rp_filter': '2', 'net.ipv4.conf.eth1.log_martians': '1',
               'net.ipv4.conf.eth7.rp_filter': '2', 'net.ipv4.ip_forward': '1'}},
             'NetworkingConfig': {'EndpointsConfig': {
               'front': {'DriverOpts': {'com.docker.network.endpoint.ifname': 'eth0'}},
               'back': {'DriverOpts': {'com.docker.network.endpoint.ifname': 'eth1'}}}}}\
            """);

    assertThat(InterfaceSysctls.arePresentIn(request)).isTrue();
    Mapping moved = InterfaceSysctls.moveToEndpoints(request);

    assertThat(moved)
        .isEqualTo(
            json(
                """
                {'HostConfig': {'NetworkMode': 'front', 'Sysctls': {
                   'net.ipv4.conf.eth7.rp_filter': '2', 'net.ipv4.ip_forward': '1'}},
                 'NetworkingConfig': {'EndpointsConfig': {
                   'front': {'DriverOpts': {'com.docker.network.endpoint.ifname': 'eth0'}},
                   'back': {'DriverOpts': {
                     'com.docker.network.endpoint.ifname': 'eth1',
                     'com.docker.network.endpoint.sysctls':
                       'net.ipv4.conf.IFNAME.log_martians=1,net.ipv4.conf.IFNAME.rp_filter=2'}}}}}\
                """));
  }

  @Test
  void movesEth0SysctlsToDefaultBridgeEndpoint() {
    Mapping request =
        json(
            """
            {'HostConfig': {'NetworkMode': 'bridge', 'Sysctls': {'net.ipv4.conf.eth0.rp_filter': '2'}},
             'NetworkingConfig': {'EndpointsConfig': {}}}\
            """);

    Mapping moved = InterfaceSysctls.moveToEndpoints(request);

    assertThat(moved.at("NetworkingConfig").at("EndpointsConfig").at("bridge").at("DriverOpts"))
        .isEqualTo(
            json(
                """
                {'com.docker.network.endpoint.ifname': 'eth0',
                 'com.docker.network.endpoint.sysctls': 'net.ipv4.conf.IFNAME.rp_filter=2'}\
                """));
  }

  @Test
  void ignoresAbsentAndNonInterfaceSysctls() {
    assertThat(InterfaceSysctls.arePresentIn(json("{'HostConfig': {}}"))).isFalse();
    assertThat(InterfaceSysctls.arePresentIn(json("{'HostConfig': {'Sysctls': null}}"))).isFalse();
    String all = "{'HostConfig': {'Sysctls': {'net.ipv4.conf.all.rp_filter': '2'}}}";
    assertThat(InterfaceSysctls.arePresentIn(json(all))).isFalse();
  }
}
