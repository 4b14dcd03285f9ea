package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** Captures the volumes of {@link FakeVolumeStore}s, and records the requests. */
public final class FakeVolumeCaptures implements VolumeCaptures {
  /** The pause of every capture that has changes. */
  public static final Duration PAUSE = Duration.ofMillis(20);

  private final Function<Id, FakeVolumeStore> stores;
  private final List<Request> prepared = new CopyOnWriteArrayList<>();
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private volatile Hook beforeCapture = _ -> {};

  /** Runs at the start of a capture. It can block, fail the capture, or change the volumes. */
  @FunctionalInterface
  public interface Hook {
    void run(Request request) throws InterruptedException;
  }

  public FakeVolumeCaptures(Function<Id, FakeVolumeStore> stores) {
    this.stores = stores;
  }

  public void setBeforeCapture(Hook hook) {
    beforeCapture = hook;
  }

  /** Returns the requests of all calls of {@link #prepare}, oldest first. */
  public List<Request> prepared() {
    return List.copyOf(prepared);
  }

  /** Returns the requests of all captures that have begun, oldest first. */
  public List<Request> requests() {
    return List.copyOf(requests);
  }

  @Override
  public void prepare(Request request) {
    prepared.add(request);
    FakeVolumeStore store = open(request);
    request.volumes().keySet().forEach(name -> store.dropCapture(name, request.purpose()));
  }

  @Override
  public Result capture(Request request) throws InterruptedException {
    requests.add(request);
    beforeCapture.run(request);
    FakeVolumeStore store = open(request);
    CapturePurpose purpose = request.purpose();
    List<Id> ids =
        request.volumes().keySet().stream()
            .map(name ->
                store
                    .capture(name, purpose)
                    .filter(previous -> Arrays.equals(previous.archive(), store.get(name)))
                    .map(FakeVolumeStore.Capture::id)
                    .orElse(request.id()))
            .distinct()
            .toList();
    Id id = ids.size() == 1 ? ids.getFirst() : request.id();
    Map<String, Captured> volumes = new HashMap<>();
    for (String name : request.volumes().keySet()) {
      byte[] archive = store.get(name);
      store.putCapture(name, purpose, new FakeVolumeStore.Capture(id, archive));
      volumes.put(name, new Captured("/volumes/" + name + "/" + purpose, archive.length));
    }
    return new Result(id, Duration.ZERO, id.equals(request.id()) ? PAUSE : Duration.ZERO, volumes);
  }

  @Override
  public boolean isValid(Request request) {
    FakeVolumeStore store = stores.apply(request.node());
    return request.volumes().keySet().stream()
        .allMatch(name ->
            store
                .capture(name, request.purpose())
                .filter(it -> it.id().equals(request.id()))
                .isPresent());
  }

  @Override
  public Optional<VolumeMark> mark(Id node, String volume, VolumeStamp stamp, long expected) {
    return Optional.of(new VolumeMark(stamp.generation(), expected + 1));
  }

  /** A volume without a stamp is accepted, because most tests have no agent that writes one. */
  private FakeVolumeStore open(Request request) {
    FakeVolumeStore store = stores.apply(request.node());
    store.requireTerm(request.term());
    request
        .volumes()
        .forEach((name, expected) -> {
          if (store.inspect(name).filter(volume -> !volume.incomplete()).isEmpty()
              || !(expected.equals(ANY_STAMP)
                  || store.stamp(name).map(expected::isSameInstance).orElse(true))) {
            throw new VolumeException("the node does not have the bound volume " + name, false);
          }
        });
    return store;
  }
}
