package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.nftables.KernelTable.Rule;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineFirewallTest {
  private static final Rule FOREIGN_RULE = new Rule("keep out", 3);

  private static List<Rule> chain(Rule... rules) {
    return List.of(rules);
  }

  @Test
  void allowsInboundAndOutboundTrafficOnDevice() {
    assertThat(EngineFirewall.allowDevices(chain(FOREIGN_RULE), List.of("skep-in7")).commands())
        .isEqualTo(
            """
            insert rule ip filter DOCKER-USER iifname "skep-in7" counter accept comment "skep: iifname skep-in7"
            insert rule ip filter DOCKER-USER oifname "skep-in7" counter accept comment "skep: oifname skep-in7"
            """
                .strip());
  }

  @Test
  void keepsExistingRulesAndDeletesStaleOnes() {
    List<Rule> found =
        chain(
            new Rule("skep: iifname skep-in7", 5),
            new Rule("skep: oifname skep-in7", 6),
            FOREIGN_RULE);

    assertThat(EngineFirewall.allowDevices(found, List.of("skep-in7")).differences()).isZero();
    assertThat(EngineFirewall.allowDevices(found, List.of()).commands())
        .isEqualTo(
            "delete rule ip filter DOCKER-USER handle 5\ndelete rule ip filter DOCKER-USER handle 6");
  }
}
