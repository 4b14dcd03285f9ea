package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.DaemonHost;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how adding and removing nodes changes the hosts of a context. */
class ContextNodesTest {
  private final ContextStore.Context context =
      new ContextStore.Context("prod", List.of(), Optional.empty(), Map.of())
          .withNode("a", ssh("a"), true)
          .withNode("b", ssh("b"), true)
          .withNode("c", ssh("c"), false);

  private static DaemonHost.Ssh ssh(String host) {
    return (DaemonHost.Ssh) DaemonHost.parseList("ssh://" + host).getFirst();
  }

  @Test
  void newAddressReplacesPreviousAddress() {
    ContextStore.Context changed = context.withNode("a", ssh("10.0.0.1"), true);

    assertThat(changed.urls()).isEqualTo("ssh://10.0.0.1,ssh://b");
    assertThat(changed.withoutNode("a").urls()).isEqualTo("ssh://b");
  }

  @Test
  void hostsFollowRoleChanges() {
    assertThat(context.withNode("c", ssh("c"), true).urls()).isEqualTo("ssh://a,ssh://b,ssh://c");

    ContextStore.Context demoted = context.withNode("a", ssh("a"), false);
    assertThat(demoted.urls()).isEqualTo("ssh://b");
    assertThat(demoted.nodes()).containsEntry("a", "ssh://a");
    assertThat(demoted.withNode("b", ssh("b"), false).urls()).isEqualTo("ssh://b");
  }

  @Test
  void httpsContextGetsNoSshHost() {
    ContextStore.Context https =
        new ContextStore.Context(
            "prod", DaemonHost.parseList("https://a"), Optional.empty(), Map.of());

    assertThat(https.withNode("a", ssh("a"), true).hosts()).isEqualTo(https.hosts());
  }
}
