package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.transfer.TransferMessage.Capture;
import dev.skep.agent.transfer.TransferMessage.CaptureDone;
import dev.skep.agent.transfer.TransferMessage.CaptureSkipped;
import dev.skep.agent.transfer.TransferMessage.CaptureSkipped.Cause;
import dev.skep.agent.transfer.TransferMessage.CaptureValidity;
import dev.skep.agent.transfer.TransferMessage.CheckCapture;
import dev.skep.agent.transfer.TransferMessage.Succeeded;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Serves one {@link Capture} request. See "Captures" in docs/internals/standby.md. */
final class VolumeCapturer implements Closeable {
  /** A command that was started in a container during the pause can spoil an attempt. */
  private static final int MAX_ATTEMPTS = 3;

  private final TransferServer server;
  private final Capture request;
  private final LocalMirror.Cancellation cancellation;
  private final long start = System.nanoTime();
  private final List<Part> parts = new ArrayList<>();
  private final List<CaptureDirectory> locked = new ArrayList<>();
  private final Deque<Closeable> resources = new ArrayDeque<>();

  /** The name of the volume that is being copied. */
  private String current = "";

  private record Part(StoredVolume volume, CaptureDirectory capture, LocalMirror mirror) {}

  /** Ends the request with a response that the manager turns into a reason. */
  private static final class SkippedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient CaptureSkipped response;

    SkippedException(Cause cause, String volume, String detail) {
      super(cause.name());
      this.response = new CaptureSkipped(cause, volume, detail, 0, 0);
    }
  }

  VolumeCapturer(TransferServer server, Capture request, LocalMirror.Cancellation cancellation) {
    this.server = server;
    this.request = request;
    this.cancellation = cancellation;
  }

  /** Returns whether all volumes of a request have a valid capture with its ID. */
  static CaptureValidity check(TransferServer server, CheckCapture request)
      throws IOException, RuntimeFailure {
    for (String name : request.volumes()) {
      Optional<StoredVolume> volume = server.volumes().find(name).filter(StoredVolume::isMovable);
      if (volume.isEmpty()
          || !CaptureDirectory.of(Path.of(volume.get().mountpoint()), request.purpose())
              .id()
              .equals(Optional.of(request.id()))) {
        return new CaptureValidity(false);
      }
    }
    return new CaptureValidity(true);
  }

  /**
   * Returns the response.
   *
   * @param abort makes the cancellation fail; a later request for the same capture calls it
   */
  TransferMessage run(Runnable abort) throws IOException, RuntimeFailure, InterruptedException {
    try {
      open(abort);
      return request.prepareOnly() ? prepare() : capture();
    } catch (SkippedException e) {
      return e.response;
    } catch (Freezer.ExpiredException e) {
      // A volume that the pause has not reached reports the work of its live pass.
      List<PassPlan.Totals> work = parts.stream().map(part -> part.mirror().totals()).toList();
      return new CaptureSkipped(
          e.limitedBy().isEmpty() ? Cause.PAUSE_TOO_LONG : Cause.HEALTH_CHECK_AT_RISK,
          "",
          e.limitedBy(),
          work.stream().mapToLong(PassPlan.Totals::changedBytes).sum(),
          work.stream().mapToLong(PassPlan.Totals::files).sum());
    } catch (DiskBudget.ExceededException e) {
      return free(e);
    } catch (IOException e) {
      // On a full disk, even writing a list fails, with an error that has no type.
      for (CaptureDirectory capture : locked) {
        try {
          server.budget(capture.path().resolveSibling("")).require(0);
        } catch (DiskBudget.ExceededException full) {
          return free(full);
        }
      }
      throw e;
    }
  }

  private CaptureSkipped free(DiskBudget.ExceededException cause)
      throws IOException, InterruptedException {
    for (CaptureDirectory capture : locked) {
      capture.delete(server);
    }
    return new CaptureSkipped(Cause.NO_SPACE, current, cause.shortage(), 0, 0);
  }

  /** Locks the captures in the order of their names, so that two requests cannot deadlock. */
  private void open(Runnable abort) throws IOException, RuntimeFailure, InterruptedException {
    server.programs();
    for (String name : new TreeSet<>(request.volumes())) {
      StoredVolume volume = find(name);
      Path data = Path.of(volume.mountpoint());
      CaptureDirectory capture = CaptureDirectory.of(data, request.purpose());
      capture.requireToken(request.token());
      resources.push(server.captureLocks().write(capture, abort, cancellation)::close);
      locked.add(capture);
      Runnable keep = () -> server.captureSweeper().keep(capture, name, request.purpose());
      keep.run();
      resources.push(keep::run);
      capture.create();
      capture.recordToken(request.token());
      LocalMirror mirror =
          new LocalMirror(server, data, capture.data(), capture.mirrorState(), cancellation);
      resources.push(mirror::close);
      parts.add(new Part(volume, capture, mirror));
    }
  }

  private StoredVolume find(String name) throws IOException, RuntimeFailure {
    StoredVolume volume =
        server
            .volumes()
            .find(name)
            .filter(found -> !found.incomplete())
            .orElseThrow(() -> new SkippedException(Cause.MISSING, name, ""));
    @Nullable VolumeStamp expected = request.stamps().get(name);
    if (!volume.isMovable()) {
      throw new SkippedException(Cause.NOT_LOCAL, name, "");
    } else if (expected != null
        && server.volumes().stamp(name).filter(expected::isSameInstance).isEmpty()) {
      throw new SkippedException(Cause.OTHER_INSTANCE, name, "");
    }
    TransferSession.requireNoMounts(volume);
    return volume;
  }

  private Succeeded prepare() throws IOException, RuntimeFailure, InterruptedException {
    copyLive();
    saveProgress();
    return new Succeeded();
  }

  private CaptureDone capture() throws IOException, RuntimeFailure, InterruptedException {
    Optional<Id> unchanged = findUnchanged();
    if (unchanged.isPresent()) {
      return done(unchanged.get(), Duration.ZERO, Duration.ZERO);
    }
    copyLive();
    Freezer.Pause pause;
    Duration offset;
    Instant end;
    try (Freezer.Pause prepared =
        server.freezer().prepare(this::findWriters, request.maxPause(), cancellation)) {
      pause = prepared;
      offset = copyInPause(pause);
      end = Instant.now();
    } catch (Freezer.ExpiredException | SkippedException e) {
      saveProgress();
      throw e;
    }
    for (Part part : parts) {
      part.mirror().finish();
    }
    // Such a container may have written through a mapping, which changes no time.
    for (VolumeWriter writer : findWriters()) {
      if (!pause.writers().contains(writer) && !writer.startedAt().isAfter(end)) {
        throw new SkippedException(Cause.DISTURBED, current, writer.name());
      }
    }
    for (Part part : parts) {
      if (!find(part.volume().name()).isUnchangedSince(part.volume())) {
        throw new SkippedException(Cause.OTHER_INSTANCE, part.volume().name(), "");
      }
    }
    for (Part part : parts) {
      part.capture().validate(request.id());
    }
    return done(request.id(), offset, pause.length());
  }

  /** Returns the ID of the previous capture if it covers all volumes, and none has changed. */
  private Optional<Id> findUnchanged() throws IOException, InterruptedException {
    Optional<Id> previous = parts.isEmpty() ? Optional.empty() : parts.getFirst().capture().id();
    for (Part part : parts) {
      if (previous.isEmpty()
          || !part.capture().id().equals(previous)
          || !part.mirror().isCurrent()) {
        return Optional.empty();
      }
    }
    return previous;
  }

  private void copyLive() throws IOException, RuntimeFailure, InterruptedException {
    List<VolumeWriter> writers = findWriters();
    for (Part part : parts) {
      part.capture().invalidate();
      if (request.purpose() == CapturePurpose.STANDBY) {
        part.mirror()
            .trackChanges(part.capture().history(), ChangeHistory.MAX_BYTES / parts.size());
      }
      part.mirror().flush(writers);
    }
    // Otherwise, each round could copy one volume, only to find that the next one does not fit.
    Map<Object, Long> neededByDevice = new HashMap<>();
    for (Part part : parts) {
      current = part.volume().name();
      Path path = part.capture().path();
      long needed = Math.max(0, part.mirror().planLive());
      server
          .budget(path)
          .require(neededByDevice.merge(Files.getAttribute(path, "unix:dev"), needed, Long::sum));
    }
    for (Part part : parts) {
      current = part.volume().name();
      part.mirror().copyLive();
    }
  }

  /** Returns the time from the start of the request at which the captured state existed. */
  private Duration copyInPause(Freezer.Pause pause) throws IOException, InterruptedException {
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      pause.freeze();
      Duration offset = Duration.ofNanos(System.nanoTime() - start);
      boolean consistent = copyQuiet(pause);
      pause.requireUninterrupted();
      if (consistent) {
        return offset;
      }
    }
    throw new SkippedException(Cause.DISTURBED, current, "");
  }

  /** All volumes are checked after all have been copied, so they had that state at one moment. */
  private boolean copyQuiet(Freezer.Pause pause) throws IOException, InterruptedException {
    for (Part part : parts) {
      current = part.volume().name();
      part.mirror().copyQuiet(pause::check);
    }
    for (Part part : parts) {
      current = part.volume().name();
      if (!part.mirror().isConsistent(pause::check)) {
        return false;
      }
    }
    return true;
  }

  private List<VolumeWriter> findWriters() throws RuntimeFailure {
    return server.volumes().writers(parts.stream().map(Part::volume).toList());
  }

  private void saveProgress() throws IOException {
    for (Part part : parts) {
      part.mirror().saveProgress();
    }
  }

  private CaptureDone done(Id id, Duration offset, Duration pause) throws IOException {
    Map<String, CaptureDone.Directory> directories = new HashMap<>();
    for (Part part : parts) {
      directories.put(
          part.volume().name(),
          new CaptureDone.Directory(part.capture().data().toString(), part.mirror().usedBytes()));
    }
    return new CaptureDone(id, offset, pause, directories);
  }

  @Override
  public void close() throws IOException {
    @Nullable Closeable last = resources.poll();
    if (last != null) {
      try {
        last.close();
      } finally {
        close();
      }
    }
  }
}
