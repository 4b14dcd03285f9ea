package dev.skep.store.atomix.proposal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PackingTest {
  @Test
  void largeCommandsThatRepeatThemselvesBecomeSmall() {
    byte[] command = "the same again; ".repeat(100_000).getBytes(StandardCharsets.UTF_8);
    Proposal.Command packed = Packing.of(command);
    assertThat(packed.packed()).isTrue();
    assertThat(packed.bytes()).hasSizeLessThan(command.length / 20);
    assertThat(Packing.unpacked(packed.bytes())).isEqualTo(command);
  }

  @Test
  void thoseThatCannotBePackedStayAsTheyAre() {
    byte[] noise = new byte[1 << 20];
    new Random(3).nextBytes(noise);
    assertThat(Packing.of(noise)).isEqualTo(new Proposal.Command(noise));
  }

  @Test
  void brokenOnesAreNotApplied() {
    assertThatThrownBy(() -> Packing.unpacked(new byte[] {1, 2, 3}))
        .hasMessageContaining("a packed command is broken");
  }

  @Test
  void whatFitsAnEntryIsPackedUnlessItIsSmallOrWouldWaitForALongOne() {
    List<Boolean> packed = new ArrayList<>();
    CompletableFuture<Proposed> result = new CompletableFuture<>();
    Packer packer =
        new Packer(
            proposal -> {
              packed.add(((Proposal.Command) proposal).packed());
              return result;
            },
            Runnable::run);
    packer.propose(new byte[Packer.SMALL]);
    packer.propose(new byte[Packer.SMALL + 1]);
    packer.propose(new byte[Packer.LONG + 1]);
    packer.propose(new byte[Packer.SMALL + 1]);
    result.completeExceptionally(new ProposalException.NoQuorum("none"));
    packer.propose(new byte[Packer.SMALL + 1]);
    assertThat(packed).containsExactly(false, true, true, false, true);
  }
}
