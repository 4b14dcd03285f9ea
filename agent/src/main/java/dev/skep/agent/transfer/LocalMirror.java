package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Listing;
import dev.skep.api.util.AtomicFile;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Makes a directory an exact copy of another one on the same file system, with everything that a
 * move keeps. It reads only the files that have changed on either side since its checkpoint. It
 * uses reflinks if possible, and otherwise writes the blocks that differ.
 *
 * <p>{@link #copy} does all steps for the round of a standby copy. A capture calls them separately,
 * in the order of their declaration. A failure at any point leaves a state from which the next
 * mirror continues. Only the platform thread that created a mirror may use it.
 */
final class LocalMirror implements AutoCloseable {
  private static final String ORIGINALS = "originals";
  private static final String COPIES = "copies";
  private static final String RESULTS = "results";
  private static final String DELETIONS = "deletions";
  private static final String LINKS = "links";
  private static final String CHECKPOINT = "checkpoint";
  private static final String NEXT_CHECKPOINT = "checkpoint.next";

  /** The result of the live pass. Its files are not on disk yet, so no later mirror reads it. */
  private static final String LIVE_CHECKPOINT = "checkpoint.live";

  private final Path sourcePath;
  private final Path state;
  private final DiskBudget disk;
  private final Cancellation cancellation;
  private final Deque<Runnable> cleanups = new ArrayDeque<>();
  private final Sandbox liveSource;
  private final Sandbox quietSource;
  private final Sandbox writableTarget;
  private final FileTree source;
  private final FileTree target;
  private final ChangeTracker tracker;

  private Path checkpoint;
  private @Nullable Listing listing;
  private @Nullable PassPlan plan;
  private PassPlan.Totals totals = new PassPlan.Totals(0, 0, 0);
  private boolean copiesListed;
  private Map<String, String> patched = Map.of();

  /** Ends a mirror from another thread. It is called for each file and each part of a file. */
  interface Cancellation {
    /** Throws if the mirror must end. */
    void check() throws IOException;
  }

  /**
   * Prepares a mirror, and changes no file of the target.
   *
   * @param target is created if necessary; nothing else may write to it during the mirror
   * @param state a directory for this target alone, outside both trees and on their file system. It
   *     is created if necessary, and keeps the checkpoint.
   */
  LocalMirror(
      TransferServer server, Path source, Path target, Path state, Cancellation cancellation)
      throws IOException, InterruptedException {
    this.sourcePath = source;
    this.state = AtomicFile.directory(state);
    this.checkpoint = state.resolve(CHECKPOINT);
    this.disk = server.budget(state);
    this.cancellation = cancellation;
    this.tracker = new ChangeTracker(state);
    AtomicFile.directory(target);
    MirrorPass.deleteLinks(state.resolve(LINKS));
    try {
      this.liveSource = server.sandbox(source, false, true);
      cleanups.push(liveSource::close);
      this.quietSource = server.sandbox(source, false, false);
      cleanups.push(quietSource::close);
      this.writableTarget = server.sandbox(target, true, false);
      cleanups.push(writableTarget::close);
      this.source = new FileTree(source);
      cleanups.push(this.source::close);
      this.target = new FileTree(target);
      cleanups.push(this.target::close);
    } catch (IOException | InterruptedException | RuntimeException e) {
      cleanups.forEach(Runnable::run);
      throw e;
    }
  }

  /**
   * Mirrors a source that is on disk and has no writers, using any {@link RedoLog} in the state
   * directory. Afterward, the target is verified and on disk. See the constructor for the
   * parameters.
   *
   * @throws DiskBudget.ExceededException if the target would cause disk pressure
   */
  static void copy(
      TransferServer server, Path source, Path target, Path state, Cancellation cancellation)
      throws IOException, InterruptedException {
    try (LocalMirror mirror = new LocalMirror(server, source, target, state, cancellation)) {
      mirror.listing = VolumeSender.settledListing(source);
      mirror.replay(new RedoLog(state));
      mirror.copyQuiet(cancellation);
      if (!mirror.isConsistent(cancellation)) {
        throw new IOException("another process has changed " + source + " during a local copy");
      }
      mirror.finish();
    }
  }

  private void replay(RedoLog log) throws IOException, InterruptedException {
    if (log.size() > 0) {
      PassPlan before = select(quietSource, Objects.requireNonNull(listing));
      copiesListed = false;
      patched = log.replay(before.findBases(_ -> false), target, disk.meter(cancellation));
    }
  }

  /** Returns whether neither directory has changed since the checkpoint. Writers may run. */
  boolean isCurrent() throws IOException, InterruptedException {
    select(liveSource, VolumeSender.listing(sourcePath, false, List.of()));
    return totals.files() == 0 && Files.size(state.resolve(DELETIONS)) == 0;
  }

  /** Makes this mirror add the blocks that it changes to the {@link ChangeHistory} in a file. */
  void trackChanges(Path history, int maxBytes) throws IOException {
    tracker.start(history, maxBytes);
  }

  /** Flushes the source, so that the later passes can recognize its unchanged files. */
  void flush(List<VolumeWriter> writers) throws IOException {
    listing = VolumeSender.listing(sourcePath, true, writers);
  }

  /** Lists the work of {@link #copyLive}, and returns by how many bytes the target will grow. */
  long planLive() throws IOException, InterruptedException {
    select(liveSource, Objects.requireNonNull(listing));
    return totals.neededBytes();
  }

  /** Copies the changes while writers may run, so that {@link #copyQuiet} has less to do. */
  void copyLive() throws IOException, InterruptedException {
    Listing flushed = Objects.requireNonNull(listing);
    PassPlan live = Objects.requireNonNull(plan);
    apply(live, () -> {}, flushed.settledSeconds(), true);
    writeCheckpoint(live, list(writableTarget, RESULTS));
    checkpoint = replace(NEXT_CHECKPOINT, LIVE_CHECKPOINT);
    replace(RESULTS, COPIES);
    copiesListed = true;
  }

  /**
   * Copies the remaining changes while no writer should run. It can be repeated.
   *
   * @param deadline can end this pass, in addition to the mirror's cancellation
   */
  void copyQuiet(Cancellation deadline) throws IOException, InterruptedException {
    apply(select(quietSource, Objects.requireNonNull(listing)), deadline, 0, false);
  }

  /** Returns whether no file of the source has changed since {@link #copyQuiet} listed it. */
  boolean isConsistent(Cancellation deadline) throws IOException {
    source.reset();
    // A new or deleted name changes the ctime of its directory.
    try (FileCursor originals = new FileCursor(state.resolve(ORIGINALS))) {
      for (ListedFile file = originals.take(); file != null; file = originals.take()) {
        deadline.check();
        try (FileHandle current = source.find(file.path())) {
          if (current == null || !file.isSameVersion(current.status())) {
            return false;
          }
        }
      }
    }
    // A restore exchanges the directory, and the handles still refer to the previous one.
    try (FileHandle current = FileHandle.of(sourcePath);
        FileHandle opened = Objects.requireNonNull(source.find(ListedFile.ROOT))) {
      return current.status().inode() == opened.status().inode();
    }
  }

  /** Verifies the target after {@link #copyQuiet}, flushes it, and saves the checkpoint. */
  void finish() throws IOException, InterruptedException {
    PassPlan quiet = Objects.requireNonNull(plan);
    Path results = list(writableTarget, RESULTS);
    quiet.verify(results, PassPlan.ALL_KEYS);
    writeCheckpoint(quiet, results);
    commit(state.resolve(NEXT_CHECKPOINT));
    tracker.save(target, true, _ -> cancellation.check());
  }

  /** Saves the progress of {@link #copyLive}, instead of {@link #finish}. */
  void saveProgress() throws IOException {
    if (checkpoint.endsWith(LIVE_CHECKPOINT)) {
      commit(checkpoint);
      tracker.save(target, false, _ -> cancellation.check());
    }
  }

  /** Returns the work of the last pass. */
  PassPlan.Totals totals() {
    return totals;
  }

  /** Returns the disk usage of the source in bytes, as the last pass has listed it. */
  long usedBytes() throws IOException {
    long bytes = 0;
    try (FileCursor originals = new FileCursor(state.resolve(ORIGINALS))) {
      for (ListedFile file = originals.take(); file != null; file = originals.take()) {
        bytes += file.usedBytes();
      }
    }
    return bytes;
  }

  private PassPlan select(Sandbox sandbox, Listing times) throws IOException, InterruptedException {
    if (!copiesListed) {
      list(writableTarget, COPIES);
      copiesListed = true;
    }
    PassPlan selected =
        new PassPlan(times, list(sandbox, ORIGINALS), state.resolve(COPIES), checkpoint, patched);
    try (OutputStream deletions = NulLines.create(state.resolve(DELETIONS))) {
      totals = selected.select(deletions, OutputStream.nullOutputStream());
    }
    plan = selected;
    return selected;
  }

  private void apply(PassPlan selected, Cancellation deadline, long settledSeconds, boolean live)
      throws IOException, InterruptedException {
    disk.require(totals.neededBytes());
    copiesListed = false;
    FileCopier.Meter meter =
        disk.meter(() -> {
          cancellation.check();
          deadline.check();
        });
    try (MirrorPass pass =
        new MirrorPass(
            selected,
            source,
            target,
            state.resolve(LINKS),
            tracker,
            meter,
            file -> live && !file.changedBefore(settledSeconds))) {
      // The search would prolong a pause.
      if (live && Files.size(state.resolve(DELETIONS)) > 0) {
        pass.followRenames();
      }
      pass.delete(state.resolve(DELETIONS), writableTarget);
      pass.copy();
    }
  }

  private Path list(Sandbox sandbox, String name) throws IOException, InterruptedException {
    cancellation.check();
    Path file = state.resolve(name);
    sandbox.list(files -> Files.copy(files, file, StandardCopyOption.REPLACE_EXISTING));
    return file;
  }

  private void writeCheckpoint(PassPlan done, Path results) throws IOException {
    try (OutputStream next = NulLines.create(state.resolve(NEXT_CHECKPOINT))) {
      done.writeCheckpoint(results, PassPlan.ALL_KEYS, next);
    }
  }

  /** The flush precedes the rename, so a checkpoint never lists data that a power loss can undo. */
  private void commit(Path next) throws IOException {
    Libc.syncFileSystem(state.toString());
    checkpoint = state.resolve(CHECKPOINT);
    AtomicFile.rename(next, checkpoint);
  }

  private Path replace(String from, String to) throws IOException {
    return Files.move(state.resolve(from), state.resolve(to), StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void close() throws IOException {
    cleanups.forEach(Runnable::run);
    tracker.close();
    for (String name :
        List.of(ORIGINALS, COPIES, RESULTS, DELETIONS, NEXT_CHECKPOINT, LIVE_CHECKPOINT)) {
      Files.deleteIfExists(state.resolve(name));
    }
  }
}
