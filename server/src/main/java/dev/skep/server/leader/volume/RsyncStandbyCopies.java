package dev.skep.server.leader.volume;

import dev.skep.agent.transfer.TransferMessage.CheckUnchanged;
import dev.skep.agent.transfer.TransferMessage.CreateFromPrevious;
import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.agent.transfer.TransferMessage.ListRounds;
import dev.skep.agent.transfer.TransferMessage.Promote;
import dev.skep.agent.transfer.TransferMessage.Receive;
import dev.skep.agent.transfer.TransferMessage.Rename;
import dev.skep.agent.transfer.TransferMessage.RoundCommitted;
import dev.skep.agent.transfer.TransferMessage.Rounds;
import dev.skep.agent.transfer.TransferMessage.Send;
import dev.skep.agent.transfer.TransferMessage.SetAside;
import dev.skep.agent.transfer.TransferMessage.Succeeded;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Operates on standby copies through the nodes' transfer servers. A round is one pass. */
public record RsyncStandbyCopies(RsyncTransfer transfer) implements StandbyCopies {
  /** A compromised node could report more. */
  private static final int MAX_ROUNDS = 2;

  @Override
  public VolumeTransfer.Result send(
      Id source,
      Target target,
      Round round,
      Optional<Id> keep,
      Consumer<VolumeTransfer.Progress> onProgress)
      throws InterruptedException {
    return transfer.pass(
        source,
        new Send(target.volume(), false, 0, round.capture()),
        target.node(),
        new Receive(
            target.volume(),
            target.copy(),
            transfer.tokens().forRound(target),
            /* live= */ false,
            /* limited= */ false,
            keep.orElse(null),
            label(round)),
        onProgress);
  }

  private static HeldRound label(Round round) {
    return new HeldRound(round.capture(), round.capturedAt(), round.mark());
  }

  @Override
  public List<Round> rounds(Target target) throws InterruptedException {
    ListRounds request =
        new ListRounds(target.volume(), target.copy(), transfer.tokens().forTerm(target.term()));
    return transfer.call(target.node(), request, Rounds.class).rounds().stream()
        .limit(MAX_ROUNDS)
        .map(round -> new Round(round.capture(), round.capturedAt(), round.mark()))
        .toList();
  }

  @Override
  public void reportCommit(Target target, Id round) throws InterruptedException {
    transfer.tokens().forTerm(target.term());
    transfer.call(
        target.node(), new RoundCommitted(target.volume(), target.copy(), round), Succeeded.class);
  }

  @Override
  public void promote(Target target, Id round) throws InterruptedException {
    promote(target, round, false);
  }

  @Override
  public void promoteChanged(Target target, Id round) throws InterruptedException {
    promote(target, round, true);
  }

  private void promote(Target target, Id round, boolean changed) throws InterruptedException {
    transfer.call(
        target.node(),
        new Promote(
            target.volume(), target.copy(), transfer.tokens().forPromotion(target), round, changed),
        Succeeded.class);
  }

  @Override
  public void requireUnchanged(Id node, String volume, VolumeStamp stamp)
      throws InterruptedException {
    transfer.call(node, new CheckUnchanged(volume, stamp), Succeeded.class);
  }

  @Override
  public void createFromPrevious(Target target, long generation, Optional<Round> round)
      throws InterruptedException {
    transfer.tokens().forTerm(target.term());
    transfer.call(
        target.node(),
        new CreateFromPrevious(
            target.volume(),
            target.copy(),
            generation,
            round.map(RsyncStandbyCopies::label).orElse(null)),
        Succeeded.class);
  }

  @Override
  public void rename(Id node, String volume, String newName, long generation, long term)
      throws InterruptedException {
    transfer.tokens().forTerm(term);
    transfer.call(node, new Rename(volume, newName, generation), Succeeded.class);
  }

  @Override
  public void setAside(Target target, String newName) throws InterruptedException {
    transfer.tokens().forTerm(target.term());
    transfer.call(
        target.node(), new SetAside(target.volume(), target.copy(), newName), Succeeded.class);
  }
}
