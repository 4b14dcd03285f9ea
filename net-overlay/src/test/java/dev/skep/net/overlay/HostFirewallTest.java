package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostFirewallTest {
  private static final String TO =
      "oifname \"skep*\" counter accept comment \"skep: to containers\"";
  private static final String FROM =
      "iifname \"skep*\" counter accept comment \"skep: from containers\"";
  private static final String USER = "counter packets 0 bytes 0 jump DOCKER-USER";
  private static final String ENGINE = "counter packets 0 bytes 0 jump DOCKER-FORWARD";
  private static final String UFW = "counter packets 0 bytes 0 jump ufw-reject-forward";

  /** Returns a firewall with one chain. The handles of its rules start at 1. */
  private static HostFirewall firewall(String table, String hook, String policy, String... rules) {
    String listing =
        "table %s {\n\tchain DOCKER-USER {\n\t}\n\tchain C {\n\t\ttype filter hook %s priority 0; policy %s;\n%s\t}\n}"
            .formatted(
                table,
                hook,
                policy,
                IntStream.range(0, rules.length)
                    .mapToObj(i -> "\t\t" + rules[i] + " # handle " + (i + 1) + "\n")
                    .collect(Collectors.joining()));
    return HostFirewall.read(_ -> listing);
  }

  private static HostFirewall iptables(String... rules) {
    return firewall("ip filter", "forward", "drop", rules);
  }

  @Test
  void surroundsTheEnginesRulesAfterTheOwnersRules() {
    assertThat(iptables(USER, ENGINE, UFW).commands(true, false))
        .containsExactly(
            "insert rule ip filter C position 2 " + TO,
            "insert rule ip filter C position 3 " + FROM);
    assertThat(iptables(USER, TO, ENGINE, FROM, UFW).commands(true, false)).isEmpty();
  }

  @Test
  void movesOnlyARuleThatIsOutOfPlace() {
    assertThat(iptables(TO, USER, ENGINE, "ip saddr 10.1.1.1 drop", FROM).commands(true, false))
        .containsExactly(
            "delete rule ip filter C handle 1", "insert rule ip filter C position 3 " + TO);
  }

  @Test
  void restoresTheJumpToTheOwnersChainAfterAFlush() {
    assertThat(iptables().commands(true, false))
        .containsExactly(
            "insert rule ip filter C counter jump DOCKER-USER",
            "add rule ip filter C " + TO,
            "add rule ip filter C " + FROM);
    assertThat(iptables(USER, TO, FROM).hasEngineRules()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"drop", "counter packets 1 bytes 2 reject with icmpx 3", "log prefix \"no\" drop"})
  void treatsAFinalUnconditionalRuleAsThePolicy(String last) {
    assertThat(
            firewall("inet own", "forward", "accept", "ip saddr 10.1.1.1 drop", last)
                .commands(true, false))
        .containsExactly(
            "insert rule inet own C position 2 " + TO, "insert rule inet own C position 2 " + FROM);
  }

  @Test
  void leavesOpenChainsAndFirewalldAlone() {
    assertThat(
            firewall("inet own", "forward", "accept", "ip saddr 10.1.1.1 drop")
                .commands(true, false))
        .isEmpty();
    assertThat(firewall("inet firewalld", "input", "accept", "reject").commands(true, false))
        .isEmpty();
    assertThat(firewall("ip6 filter", "input", "drop").commands(true, false)).isEmpty();
  }

  @Test
  void recognizesTheEnginesNftablesBackend() {
    HostFirewall firewall =
        firewall("ip docker-bridges", "forward", "accept", "oifname vmap @filter-forward-in-jumps");

    assertThat(firewall.hasEngineRules()).isTrue();
    assertThat(firewall.commands(true, false)).isEmpty();
  }

  @Test
  void removesItsRulesWithTheLastNetwork() {
    assertThat(iptables(USER, TO, ENGINE, FROM).commands(false, false))
        .containsExactly("delete rule ip filter C handle 2", "delete rule ip filter C handle 4");
  }
}
