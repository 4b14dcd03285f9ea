package dev.skep.server.leader.volume;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;

/** Copies between {@link FakeVolumeStore}s, and records the requests. */
public final class FakeVolumeTransfer implements VolumeTransfer {
  private final Function<Id, FakeVolumeStore> stores;
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private volatile Hook afterRead = _ -> {};
  private volatile long availableBytes = Long.MAX_VALUE;

  /** Runs in the middle of a pass. It can block, fail the pass, or change the volumes. */
  @FunctionalInterface
  public interface Hook {
    void run(Request request) throws InterruptedException;
  }

  public FakeVolumeTransfer(Function<Id, FakeVolumeStore> stores) {
    this.stores = stores;
  }

  /** Returns a transfer for a test that has no volumes. */
  public static FakeVolumeTransfer unused() {
    return new FakeVolumeTransfer(_ -> {
      throw new AssertionError("the test has no volumes");
    });
  }

  /** Sets what happens after a pass has read the original. */
  public void setAfterRead(Hook hook) {
    afterRead = hook;
  }

  public void setAvailableBytes(long bytes) {
    availableBytes = bytes;
  }

  /** Returns the requests of all passes that have begun, oldest first. */
  public List<Request> requests() {
    return List.copyOf(requests);
  }

  @Override
  public Result copy(Request request, Consumer<Progress> onProgress) throws InterruptedException {
    byte[] files = stores.apply(request.source()).get(request.volume());
    Hook hook = afterRead;
    onProgress.accept(new Progress(files.length / 2, files.length, 0));
    requests.add(request);
    hook.run(request);
    try {
      stores
          .apply(request.target())
          .receive(request.volume(), request.copy(), files, request.keep());
    } catch (RuntimeFailure e) {
      throw new VolumeException(e.message(), false);
    }
    return new Result(files.length, files.length, Duration.ZERO);
  }

  @Override
  public Space measure(String volume, Id source, Id target) {
    return new Space(stores.apply(source).get(volume).length, availableBytes);
  }
}
