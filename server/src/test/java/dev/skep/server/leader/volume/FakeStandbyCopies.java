package dev.skep.server.leader.volume;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;

/** Operates on the standby copies in {@link FakeVolumeStore}s, and records the calls. */
public final class FakeStandbyCopies implements StandbyCopies {
  private final Function<Id, FakeVolumeStore> stores;
  private final List<Call> calls = new CopyOnWriteArrayList<>();
  private final Map<String, Id> committed = new ConcurrentHashMap<>();
  private volatile Hook before = _ -> {};
  private volatile Hook after = _ -> {};

  /** The methods of the interface. */
  public enum Operation {
    SEND,
    ROUNDS,
    PROMOTE,
    CREATE_FROM_PREVIOUS,
    RENAME
  }

  /** A call for the copy or volume on a node. */
  public record Call(Operation operation, Id node, String volume) {}

  /** Runs during a call. It can block, fail the call, or change the volumes. */
  @FunctionalInterface
  public interface Hook {
    void run(Call call) throws InterruptedException;
  }

  @FunctionalInterface
  private interface Effect {
    void apply(FakeVolumeStore store) throws RuntimeFailure, InterruptedException;
  }

  public FakeStandbyCopies(Function<Id, FakeVolumeStore> stores) {
    this.stores = stores;
  }

  /** Sets what happens before a call has any effect. */
  public void setBefore(Hook hook) {
    before = hook;
  }

  /** Sets what happens after a call has had its effect. A failure is then a lost response. */
  public void setAfter(Hook hook) {
    after = hook;
  }

  /** Returns all calls that have begun, oldest first. */
  public List<Call> calls() {
    return List.copyOf(calls);
  }

  @Override
  public VolumeTransfer.Result send(
      Id source,
      Target target,
      Round round,
      Optional<Id> keep,
      Consumer<VolumeTransfer.Progress> onProgress)
      throws InterruptedException {
    long[] bytes = {0};
    run(
        Operation.SEND,
        target,
        store -> {
          byte[] files =
              stores
                  .apply(source)
                  .capture(target.volume(), CapturePurpose.STANDBY)
                  .filter(capture -> capture.id().equals(round.capture()))
                  .orElseThrow(() -> new RuntimeFailure.Rejected("the source has another capture"))
                  .archive();
          bytes[0] = files.length;
          onProgress.accept(new VolumeTransfer.Progress(files.length / 2, files.length, 0));
          store.receive(target.volume(), target.copy(), files, keep);
          store.putRound(target.volume(), round, store.get(target.volume()));
        });
    return new VolumeTransfer.Result(bytes[0], bytes[0], Duration.ZERO);
  }

  @Override
  public List<Round> rounds(Target target) throws InterruptedException {
    run(Operation.ROUNDS, target, _ -> {});
    FakeVolumeStore store = stores.apply(target.node());
    return store.isCopy(target.volume(), target.copy()) ? store.rounds(target.volume()) : List.of();
  }

  @Override
  public void reportCommit(Target target, Id round) {
    committed.put(target.volume(), round);
  }

  /** Returns the round of a volume that was last reported as committed. */
  public Optional<Id> committed(String volume) {
    return Optional.ofNullable(committed.get(volume));
  }

  @Override
  public void promote(Target target, Id round) throws InterruptedException {
    run(Operation.PROMOTE, target, store -> store.promote(target.volume(), target.copy(), round));
  }

  @Override
  public void promoteChanged(Target target, Id round) throws InterruptedException {
    run(Operation.PROMOTE, target, _ -> {});
  }

  @Override
  public void requireUnchanged(Id node, String volume, VolumeStamp stamp) {
    if (!stores.apply(node).hasFilesOfRound(volume)) {
      throw new VolumeException("volume " + volume + " was modified", false);
    }
  }

  /** A volume without a stamp is rejected, as it is on a real node. */
  @Override
  public void createFromPrevious(Target target, long generation, Optional<Round> round)
      throws InterruptedException {
    String name = target.volume();
    run(
        Operation.CREATE_FROM_PREVIOUS,
        target,
        store -> {
          if (store.isCopy(name, target.copy())) {
            return;
          }
          StoredVolume previous = requireIdle(store, name);
          if (store
              .stamp(name)
              .filter(it -> !it.bound() && it.generation() <= generation)
              .isEmpty()) {
            throw new RuntimeFailure.Rejected("volume " + name + " is not an outdated copy");
          }
          byte[] files = store.get(name);
          store.remove(name);
          store.createCopy(previous, target.copy());
          store.put(name, files);
          round.ifPresent(it -> store.putRound(name, it, files));
        });
  }

  @Override
  public void rename(Id node, String volume, String newName, long generation, long term)
      throws InterruptedException {
    run(
        Operation.RENAME,
        new Target(node, volume, "", term),
        store -> {
          if (store.inspect(newName).isPresent()) {
            if (store.inspect(volume).filter(it -> !it.incomplete()).isPresent()) {
              throw new RuntimeFailure.Rejected("volume " + newName + " already exists");
            }
            return;
          }
          requireIdle(store, volume);
          if (store
              .stamp(volume)
              .filter(it -> it.bound() && it.generation() >= generation)
              .isPresent()) {
            throw new RuntimeFailure.Rejected("volume " + volume + " is the bound copy");
          }
          store.put(newName, store.get(volume));
          store.remove(volume);
        });
  }

  @Override
  public void setAside(Target target, String newName) throws InterruptedException {
    run(
        Operation.RENAME,
        target,
        store -> {
          if (store.isCopy(target.volume(), target.copy())) {
            store.put(newName, store.get(target.volume()));
            store.remove(target.volume());
          }
        });
  }

  private static StoredVolume requireIdle(FakeVolumeStore store, String name)
      throws RuntimeFailure {
    if (!store.runningContainers(name).isEmpty() || !store.writingTasks(name).isEmpty()) {
      throw new RuntimeFailure.Rejected("volume " + name + " is in use by a running container");
    }
    return store
        .inspect(name)
        .filter(volume -> !volume.incomplete())
        .orElseThrow(() -> new RuntimeFailure.Rejected("it has no complete volume " + name));
  }

  private void run(Operation operation, Target target, Effect effect) throws InterruptedException {
    Call call = new Call(operation, target.node(), target.volume());
    calls.add(call);
    before.run(call);
    FakeVolumeStore store = stores.apply(target.node());
    store.requireTerm(target.term());
    try {
      effect.apply(store);
    } catch (RuntimeFailure e) {
      throw new VolumeException(e.message(), false);
    }
    after.run(call);
  }
}
