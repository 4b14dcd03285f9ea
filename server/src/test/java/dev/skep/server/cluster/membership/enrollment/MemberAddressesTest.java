package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeAgent;
import java.util.List;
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

  @ParameterizedTest(name = "{0} (local at the join: {1}, local now: {2})")
  @CsvSource({
    "10.0.0.1, true, false, true",
    "fd00::1, true, false, true",
    "10.0.0.1, true, true, false",
    "10.0.0.1, false, false, false",
    "manager.test, true, false, false"
  })
  void onlyAnIpAddressThatTheHostHadCanBeLost(
      String host, boolean before, boolean now, boolean lost) {
    MemberRecord record = new MemberRecord(host, "", "", "", "", List.of(), List.of(), before);

    assertThat(ManagerAddressCheck.findLostAddress(record, _ -> now).isPresent()).isEqualTo(lost);
  }
}
