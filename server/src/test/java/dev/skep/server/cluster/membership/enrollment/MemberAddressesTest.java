package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.NodeAgent;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberAddressesTest {
  @ParameterizedTest(name = "advertised {0} (by the user: {1}), data path ''{2}''")
  @CsvSource({
    "192.0.2.1, true,  '',        192.0.2.1, true",
    "192.0.2.1, false, '',        192.0.2.1, false",
    "192.0.2.1, true,  192.0.2.9, 192.0.2.9, true",
    "192.0.2.1, false, 192.0.2.1, 192.0.2.1, true",
    "localhost, true,  '',        localhost, false"
  })
  void dataPathDefaultsToTheAddressThatTheUserAdvertised(
      String advertised, boolean byUser, String dataPath, String expected, boolean explicit) {
    HostPort listen = new HostPort("0.0.0.0", 2377);

    assertThat(
            MemberAddresses.record(new HostPort(advertised, 2377), byUser, listen, listen, dataPath)
                .dataPath())
        .isEqualTo(new NodeAgent.DataPath(expected, explicit));
  }
}
