package dev.skep.net.nftables;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.nftables.Table.Chain;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TableEditTest {
  private static final String HOOK = "type nat hook prerouting priority -100";
  private static final Table DESIRED =
      Table.empty("t").with("in", new Chain(HOOK, List.of("accept")));

  /**
   * Returns the edit needed to reach the desired table, starting from nft output that has the given
   * text before the chain's rules.
   */
  private static TableEdit editToDesired(String beforeRules) {
    String printed =
        """
        table ip t {
        \tchain in { # handle 1
        %s\t\taccept comment "%s" # handle 2
        \t}
        }
        """
            .formatted(beforeRules, Chain.commentFor("accept"));
    return TableEdit.between(Optional.ofNullable(KernelTable.parse(printed).get("t")), DESIRED);
  }

  @Test
  void upToDateTableNeedsNoEdit() {
    assertThat(editToDesired("\t\t" + HOOK + "; policy accept;\n"))
        .isEqualTo(new TableEdit("", 0, List.of()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\t\ttype nat hook prerouting priority -101; policy accept;\n",
        "\t\ttype nat hook prerouting priority -100; policy drop;\n",
      })
  void replacesTableWhenHookDiffersButRulesMatch(String hookLine) {
    assertThat(editToDesired(hookLine))
        .isEqualTo(new TableEdit(TableEdit.replaceCommands(DESIRED), 1, List.of()));
  }
}
