package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.HostConfig;
import dev.skep.agent.Tasks;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InterfaceSysctlsTest {
  private static final String SYSCTLS = "com.docker.network.endpoint.sysctls";

  @Test
  void movesInterfaceSysctlsToMatchingEndpointAndKeepsOthers() {
    CreateContainer request =
        request(
            Map.of(
                "net.ipv4.conf.eth1.rp_filter",
                "2",
                "net.ipv4.conf.eth1.log_martians",
                "1",
                "net.ipv4.conf.eth7.rp_filter",
                "2",
                "net.ipv4.ip_forward",
                "1"));
    Overlay[] networks = {Tasks.overlay(1, "front"), Tasks.overlay(2, "back")};
    request.endpoints.putAll(
        Endpoints.of(Tasks.onNetwork(Tasks.task(1), networks), List.of(networks), Overlay::name)
            .config(2));

    assertThat(InterfaceSysctls.arePresentIn(request)).isTrue();
    InterfaceSysctls.moveToEndpoints(request);

    assertThat(EngineJson.written(request).at("HostConfig").at("Sysctls").stringMap())
        .isEqualTo(Map.of("net.ipv4.conf.eth7.rp_filter", "2", "net.ipv4.ip_forward", "1"));
    assertThat(options(request, "front")).containsOnlyKeys(Endpoints.INTERFACE_NAME_OPTION);
    assertThat(options(request, "back"))
        .containsEntry(
            SYSCTLS, "net.ipv4.conf.IFNAME.log_martians=1,net.ipv4.conf.IFNAME.rp_filter=2");
  }

  @Test
  void movesEth0SysctlsToDefaultBridgeEndpoint() {
    CreateContainer request = request(Map.of("net.ipv4.conf.eth0.rp_filter", "2"));

    InterfaceSysctls.moveToEndpoints(request);

    assertThat(options(request, "bridge"))
        .isEqualTo(
            Map.of(
                Endpoints.INTERFACE_NAME_OPTION,
                "eth0",
                SYSCTLS,
                "net.ipv4.conf.IFNAME.rp_filter=2"));
  }

  @Test
  void ignoresAbsentAndNonInterfaceSysctls() {
    assertThat(InterfaceSysctls.arePresentIn(new CreateContainer("x"))).isFalse();
    assertThat(InterfaceSysctls.arePresentIn(request(Map.of("net.ipv4.conf.all.rp_filter", "2"))))
        .isFalse();
  }

  private static CreateContainer request(Map<String, String> sysctls) {
    CreateContainer request = new CreateContainer("x");
    request.withHostConfig(new HostConfig().withNetworkMode("bridge").withSysctls(sysctls));
    return request;
  }

  private static Map<String, String> options(CreateContainer request, String network) {
    return EngineJson.written(request)
        .at("NetworkingConfig")
        .at("EndpointsConfig")
        .at(network)
        .at("DriverOpts")
        .stringMap();
  }
}
