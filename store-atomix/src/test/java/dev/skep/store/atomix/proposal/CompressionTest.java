package dev.skep.store.atomix.proposal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CompressionTest {
  @Test
  void compressesLargeRepetitiveCommand() {
    byte[] command = "the same again; ".repeat(100_000).getBytes(StandardCharsets.UTF_8);
    Proposal.Command compressed = Compression.toProposal(command);
    assertThat(compressed.compressed()).isTrue();
    assertThat(compressed.bytes()).hasSizeLessThan(command.length / 20);
    assertThat(Compression.decompress(compressed.bytes())).isEqualTo(command);
  }

  @Test
  void leavesIncompressibleCommandUnchanged() {
    byte[] noise = new byte[1 << 20];
    new Random(3).nextBytes(noise);
    assertThat(Compression.toProposal(noise)).isEqualTo(new Proposal.Command(noise));
  }

  @Test
  void rejectsCorruptCompressedCommand() {
    assertThatThrownBy(() -> Compression.decompress(new byte[] {1, 2, 3}))
        .hasMessageContaining("compressed command is corrupt");
  }

  @Test
  void skipsCompressionWhenCommandIsSmallOrLargeCommandIsInFlight() {
    List<Boolean> compressed = new ArrayList<>();
    CompletableFuture<ProposalResult> result = new CompletableFuture<>();
    CommandCompressor compressor =
        new CommandCompressor(
            proposal -> {
              compressed.add(((Proposal.Command) proposal).compressed());
              return result;
            },
            Runnable::run);
    compressor.propose(new byte[CommandCompressor.COMPRESSION_THRESHOLD_BYTES]);
    compressor.propose(new byte[CommandCompressor.COMPRESSION_THRESHOLD_BYTES + 1]);
    compressor.propose(new byte[CommandCompressor.LARGE_COMMAND_BYTES + 1]);
    compressor.propose(new byte[CommandCompressor.COMPRESSION_THRESHOLD_BYTES + 1]);
    result.completeExceptionally(new ProposalException.NoQuorum("none"));
    compressor.propose(new byte[CommandCompressor.COMPRESSION_THRESHOLD_BYTES + 1]);
    assertThat(compressed).containsExactly(false, true, true, false, true);
  }
}
