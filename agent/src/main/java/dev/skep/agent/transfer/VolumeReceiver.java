package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.transfer.TransferMessage.Batch;
import dev.skep.agent.transfer.TransferMessage.BatchDone;
import dev.skep.agent.transfer.TransferMessage.Copied;
import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.agent.transfer.TransferMessage.Listing;
import dev.skep.agent.transfer.TransferMessage.Receive;
import dev.skep.agent.transfer.TransferMessage.RequestChanges;
import dev.skep.api.util.AtomicFile;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/** The target's side of a pass. It decides which files are copied, and keeps the checkpoint. */
final class VolumeReceiver {
  /** Limits the memory of rsync, which holds the names of a batch. */
  private static final int MAX_BATCH_FILES = 20_000;

  private static final int MAX_BATCH_NAME_BYTES = 4 << 20;

  /** Limits the files that are read again after an interruption. */
  private static final long MAX_BATCH_BYTES = 1L << 30;

  /** How often the rounds read each file that a redo log can change, to verify its copies. */
  private static final Duration VERIFICATION_PERIOD = Duration.ofDays(7);

  private static final String ORIGINALS = "originals";
  private static final String COPIES = "copies";
  private static final String RESULTS = "results";
  private static final String DELETIONS = "deletions";
  private static final String QUEUE = "queue";
  private static final String BATCH = "batch";
  private static final String CHECKSUMS = "checksums";
  private static final String NEXT_CHECKPOINT = "checkpoint.next";
  private static final String CHECKPOINT = "checkpoint";

  /** The files that were due for verification until this file's modification time are verified. */
  private static final String VERIFIED = "verified";

  private final TransferLink link;
  private final Sandbox sandbox;
  private final Path state;
  private final DiskBudget disk;
  private final RoundStore rounds;
  private final Receive request;
  private final boolean live;
  private final LongConsumer onChecked;
  private final Checksums checksums;
  private final LocalMirror.Cancellation cancellation;

  /** The highest key of the batches that have succeeded. */
  private String lastKey = PassPlan.NO_KEY;

  /** The sum of the hashes of the versions that the copies had when their checksums were read. */
  private long checkedVersions;

  /** The running containers that can write to the copy. */
  interface Writers {
    boolean exist() throws RuntimeFailure;
  }

  /**
   * Creates the receiver.
   *
   * @param state a directory next to the volume's data, on the same file system
   */
  VolumeReceiver(
      TransferLink link,
      Sandbox sandbox,
      Path state,
      DiskBudget disk,
      RoundStore rounds,
      Receive request,
      Consumer<Copied> onProgress,
      LocalMirror.Cancellation cancellation) {
    this.cancellation = cancellation;
    this.link = link;
    this.sandbox = sandbox;
    this.state = state;
    this.disk = disk;
    this.rounds = rounds;
    this.request = request;
    this.live = request.live();
    this.onChecked = bytes -> onProgress.accept(new Copied(0, 0, bytes));
    this.checksums = new Checksums(sandbox, live, onChecked);
  }

  /**
   * Runs the pass, and returns the size of the files that have changed.
   *
   * @param onFailure ends the pass, before the progress of a failed pass is saved
   */
  long run(Writers writers, Runnable onFailure)
      throws IOException, RuntimeFailure, InterruptedException {
    try {
      // The source lists its files at the same time.
      list(COPIES);
      Listing listing = link.receive(Listing.class);
      try (OutputStream originals = Files.newOutputStream(state.resolve(ORIGINALS))) {
        link.receiveStream(originals);
      }
      link.receive(BatchDone.class);
      return run(listing, writers, onFailure);
    } finally {
      for (String name :
          List.of(
              ORIGINALS, COPIES, RESULTS, DELETIONS, QUEUE, BATCH, CHECKSUMS, NEXT_CHECKPOINT)) {
        Files.deleteIfExists(state.resolve(name));
      }
    }
  }

  private long run(Listing listing, Writers writers, Runnable onFailure)
      throws IOException, RuntimeFailure, InterruptedException {
    PassPlan plan = plan(listing, Map.of());
    PassPlan.Totals totals = select(plan);
    long changedBytes = totals.changedBytes();
    HeldRound round = request.round();
    boolean intact =
        rounds.prepareForPass(
            request.keep(), state.resolve(COPIES), totals.neededBytes(), round != null);
    if (intact && round != null && request.ticket() != null && !request.limited()) {
      Instant start = Instant.now();
      Predicate<ListedFile> verify = dueForVerification(start);
      List<PassPlan.Base> bases = plan.findBases(verify);
      // Only a comparison would notice a container's write to a file while the log changes it.
      if (!bases.isEmpty() && !writers.exist()) {
        Map<String, String> patched = receiveChanges(bases, verify, totals.neededBytes());
        Files.setLastModifiedTime(state.resolve(VERIFIED), FileTime.from(start));
        plan = plan(listing, writers.exist() ? Map.of() : patched);
        list(COPIES);
        totals = select(plan);
      }
    }
    boolean deletes = Files.size(state.resolve(DELETIONS)) > 0;
    if (deletes) {
      sandbox.delete(state.resolve(DELETIONS));
    }
    try {
      if (totals.files() > 0) {
        receiveBatches(plan, totals.changedBytes(), listing.sendsPages());
      }
    } catch (IOException e) {
      onFailure.run();
      if ((live || round != null) && !lastKey.equals(PassPlan.NO_KEY)) {
        try {
          saveCheckpoint(plan, list(RESULTS));
        } catch (IOException second) {
          e.addSuppressed(second);
        }
      }
      throw e;
    }
    Path results = deletes || totals.files() > 0 ? list(RESULTS) : state.resolve(COPIES);
    if (live) {
      saveCheckpoint(plan, results);
    } else if (round != null) {
      plan.verify(results, lastKey);
      requireCheckedVersions(plan, results);
      saveCheckpoint(plan, results);
      rounds.label(round, results);
    } else {
      // The previous checkpoint stays valid, because it does not match the files that have changed.
      plan.verify(results, lastKey);
      Libc.syncFileSystem(state.toString());
      rounds.finishPass();
    }
    return changedBytes;
  }

  private PassPlan plan(Listing listing, Map<String, String> patched) {
    return new PassPlan(
        listing,
        state.resolve(ORIGINALS),
        state.resolve(COPIES),
        state.resolve(CHECKPOINT),
        patched);
  }

  private PassPlan.Totals select(PassPlan plan) throws IOException {
    try (OutputStream deletions = NulLines.create(state.resolve(DELETIONS));
        OutputStream queue = NulLines.create(state.resolve(QUEUE))) {
      return plan.select(deletions, queue);
    }
  }

  /**
   * Selects the files whose period has ended since the previous redo log. The periods begin at
   * different times, so that no single round reads the whole volume.
   */
  private Predicate<ListedFile> dueForVerification(Instant start) throws IOException {
    if (Files.notExists(state.resolve(VERIFIED))) {
      Files.createFile(state.resolve(VERIFIED));
    }
    long previous = Files.getLastModifiedTime(state.resolve(VERIFIED)).toInstant().getEpochSecond();
    long now = start.getEpochSecond();
    long period = VERIFICATION_PERIOD.toSeconds();
    return file -> {
      long shift = PassPlan.hash(file.inode());
      return (previous + shift) / period != (now + shift) / period;
    };
  }

  /** Returns the new version of each copy that the redo log has updated, by path. */
  private Map<String, String> receiveChanges(
      List<PassPlan.Base> bases, Predicate<ListedFile> verify, long growth) throws IOException {
    // Both directories grow, and applying the log can need its size before any file is deleted.
    long maxBytes =
        Math.max(RedoRecord.OVERHEAD_BYTES, disk.availableBytes() / 2 - Math.max(0, growth));
    link.send(new RequestChanges(maxBytes));
    link.writeStream(lines -> {
      for (PassPlan.Base base : bases) {
        NulLines.write(lines, RedoWriter.request(base, verify.test(base.original())));
      }
    });
    try (FileTree data = new FileTree(sandbox.volume())) {
      return RedoLog.of(state.resolveSibling(""))
          .receive(link::receiveStream, maxBytes, bases, verify, data, disk.meter(cancellation));
    }
  }

  /** A label covers the changes after the listing. This covers those since the checksums. */
  private void requireCheckedVersions(PassPlan plan, Path results) throws IOException {
    try (FileCursor cursor = new FileCursor(results)) {
      plan.visit((original, _, unchanged) -> {
        if (!unchanged && original.contentBytes() > 0) {
          checkedVersions -= versionHash(Objects.requireNonNull(cursor.seek(original.path())));
        }
      });
    }
    if (checkedVersions != 0) {
      throw RoundStore.changedByAnotherProcess();
    }
  }

  private static int versionHash(ListedFile file) {
    return (file.version() + file.path()).hashCode();
  }

  private Path list(String name) throws IOException, InterruptedException {
    Path file = state.resolve(name);
    sandbox.list(files -> Files.copy(files, file, StandardCopyOption.REPLACE_EXISTING));
    return file;
  }

  /** The flush precedes the rename, so a checkpoint never lists data that a power loss can undo. */
  private void saveCheckpoint(PassPlan plan, Path results) throws IOException {
    try (OutputStream next = NulLines.create(state.resolve(NEXT_CHECKPOINT))) {
      plan.writeCheckpoint(results, lastKey, next);
    }
    Libc.syncFileSystem(state.toString());
    AtomicFile.rename(state.resolve(NEXT_CHECKPOINT), state.resolve(CHECKPOINT));
  }

  private void receiveBatches(PassPlan plan, long totalBytes, boolean sendsPages)
      throws IOException, InterruptedException {
    sandbox.sort(state.resolve(QUEUE));
    long doneBytes = 0;
    BackgroundFlusher flusher =
        new BackgroundFlusher(link::receivedBytes, () -> Libc.syncFileSystem(state.toString()));
    try (NulLines queue = new NulLines(state.resolve(QUEUE))) {
      String line = queue.next();
      while (line != null) {
        char kind = line.charAt(0);
        String key = PassPlan.NO_KEY;
        long bytes = 0;
        Map<String, Long> largeFiles = new LinkedHashMap<>();
        Map<String, String> inodes = new LinkedHashMap<>();
        try (OutputStream names = NulLines.create(state.resolve(BATCH))) {
          for (int files = 0, nameBytes = 0; line != null; line = queue.next(), files++) {
            String[] fields = line.split(" ", 3);
            boolean full =
                files >= MAX_BATCH_FILES
                    || nameBytes >= MAX_BATCH_NAME_BYTES
                    || bytes >= MAX_BATCH_BYTES;
            if (line.charAt(0) != kind || (full && !fields[0].equals(key))) {
              break;
            }
            key = fields[0];
            long size = Long.parseLong(fields[1]);
            bytes += size;
            if (size >= PagePatcher.MIN_FILE_BYTES) {
              largeFiles.put(fields[2], size);
            }
            nameBytes += fields[2].length();
            Checksums.requireBounded(nameBytes);
            if (size > 0) {
              inodes.put(fields[2], PassPlan.inodeOf(key));
            }
            NulLines.write(names, fields[2]);
          }
        }
        if (!request.limited() && (kind & (PassPlan.LINKED | PassPlan.SPARSE)) == 0) {
          patch(largeFiles);
        }
        boolean sparse = (kind & PassPlan.SPARSE) != 0;
        Batch batch =
            new Batch(
                (kind & PassPlan.LINKED) != 0, sparse, doneBytes, totalBytes, sparse && sendsPages);
        receive(plan, batch);
        compareContent(plan, batch, inodes);
        lastKey = key;
        doneBytes += bytes;
      }
    } finally {
      // A write error must replace any other failure, so that no checkpoint is saved.
      flusher.stop();
    }
  }

  private void patch(Map<String, Long> sizes) throws IOException {
    if (!sizes.isEmpty()) {
      try (PagePatcher patcher = new PagePatcher(link, sandbox.volume(), onChecked)) {
        for (Map.Entry<String, Long> file : sizes.entrySet()) {
          patcher.update(file.getKey(), file.getValue(), disk);
        }
      }
    }
  }

  /**
   * Compares the checksums of a batch, which both nodes compute at the same time.
   *
   * @param inodes the listed inode of each original that has content, by path. If the source now
   *     has another one, rsync may have read another file, for example in a renamed directory.
   */
  private void compareContent(PassPlan plan, Batch batch, Map<String, String> inodes)
      throws IOException, InterruptedException {
    Map<String, String> pathsByLine = new HashMap<>();
    Path names = state.resolve(BATCH);
    for (Checksums.Entry copy :
        batch.pages()
            ? checksums.readSparse(names, _ -> true, _ -> cancellation.check())
            : checksums.read(names, _ -> true)) {
      String inode = inodes.get(copy.file().path());
      if (inode != null) {
        pathsByLine.put(copy.lineWith(inode), copy.file().path());
        checkedVersions += versionHash(copy.file());
      }
    }
    try (OutputStream originals = Files.newOutputStream(state.resolve(CHECKSUMS))) {
      link.receiveStream(originals);
    }
    Set<String> unverified = new LinkedHashSet<>(inodes.keySet());
    try (NulLines originals = new NulLines(state.resolve(CHECKSUMS))) {
      for (String line = originals.next(); line != null; line = originals.next()) {
        unverified.remove(pathsByLine.get(line));
      }
    }
    for (String path : unverified) {
      if (!live) {
        throw new IOException(
            ("the content of the copy differs from the original at %s; make sure that no other"
                    + " process writes to the volume, and check rsync and the disks on both nodes")
                .formatted(ListedFile.nameOf(path)));
      }
      plan.reject(path);
    }
  }

  private void receive(PassPlan plan, Batch batch) throws IOException, InterruptedException {
    link.send(batch);
    try (InputStream names = Files.newInputStream(state.resolve(BATCH))) {
      link.sendStream(names);
    }
    if (batch.pages()) {
      try (SparseReceiver receiver =
          new SparseReceiver(link, sandbox.volume(), disk, cancellation)) {
        receiver.receive(NulLines.readAll(state.resolve(BATCH)));
      }
    }
    // The watch of the disk stops only the programs that are running when the disk fills up.
    disk.require(0);
    RsyncErrors errors = new RsyncErrors(live);
    try (ChildProcess rsync = sandbox.start(Rsync.server(sandbox.programs(), batch), errors)) {
      boolean failed = errors.isFailure(Rsync.exchange(rsync, link));
      if (failed) {
        disk.require(0);
      }
      if (errors.hasSystemError()) {
        throw rsync.failure("receive the files");
      }
      // Any other failure is more likely caused by the source, which then reports it.
      link.send(new BatchDone(errors.isAbandoned(), failed ? rsync.errors() : ""));
      link.receive(BatchDone.class);
      if (failed) {
        throw rsync.failure("receive the files");
      }
    }
    if (errors.isAbandoned()) {
      // The checksums do not cover metadata, so the next pass must copy the whole batch again.
      try (NulLines names = new NulLines(state.resolve(BATCH))) {
        for (String name = names.next(); name != null; name = names.next()) {
          plan.reject(name);
        }
      }
    }
  }
}
