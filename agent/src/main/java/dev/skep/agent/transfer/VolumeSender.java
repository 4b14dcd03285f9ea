package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Batch;
import dev.skep.agent.transfer.TransferMessage.BatchDone;
import dev.skep.agent.transfer.TransferMessage.ComparePages;
import dev.skep.agent.transfer.TransferMessage.Copied;
import dev.skep.agent.transfer.TransferMessage.Listing;
import dev.skep.agent.transfer.TransferMessage.RequestChanges;
import dev.skep.agent.transfer.TransferMessage.Send;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.Libc;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The source's side of a pass. It keeps no state, and writes nothing to the volume. */
final class VolumeSender {
  /**
   * The file systems on which a flush makes the next write through mmap(2) update the ctime. On
   * tmpfs, for example, it does not.
   */
  private static final Set<String> TRACKING_FILE_SYSTEMS =
      Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "bcachefs", "zfs");

  /** Covers coarse file times and small steps of the clock. */
  private static final long MARGIN_MILLIS = 1_000;

  /** Covers a direct write that is in flight. Linux gives a disk this long for a request. */
  private static final long DIRECT_MARGIN_MILLIS = 30_000;

  /** A progress report has no line ending, so an error of another process can follow it. */
  private static final Pattern PROGRESS =
      Pattern.compile("\\s*(\\d{1,18})\\s+\\d+%\\s+\\S+/s\\s+[\\d?:]+(?: \\(xfr[^)]*\\))?\\s*(.*)");

  private final TransferLink link;
  private final Sandbox sandbox;
  private final Send request;
  private final Consumer<Copied> onProgress;
  private final LocalMirror.Cancellation cancellation;
  private volatile long doneBytes;

  VolumeSender(
      TransferLink link,
      Sandbox sandbox,
      Send request,
      Consumer<Copied> onProgress,
      LocalMirror.Cancellation cancellation) {
    this.cancellation = cancellation;
    this.link = link;
    this.sandbox = sandbox;
    this.request = request;
    this.onProgress = onProgress;
  }

  /** Lists the files, and then sends batches until the manager closes the connection. */
  void run(Path volume, List<VolumeWriter> writers) throws IOException, InterruptedException {
    Listing listing =
        request.capture() == null
            ? listing(volume, request.live(), writers)
            : settledListing(volume);
    sendList(listing);
    // The stream ends before the exit codes are known.
    link.send(BatchDone.SUCCESS);
    // The shell opens this file for a background command.
    Files.createFile(Files.createDirectory(sandbox.root().resolve("dev")).resolve("null"));
    while (true) {
      Batch batch = nextBatch(volume);
      send(batch, listing);
      sendChecksums(batch, listing);
    }
  }

  /** Starts the search before the first write, which waits for the connection to open. */
  private void sendList(Listing listing) throws IOException, InterruptedException {
    sandbox.list(files -> {
      link.send(listing);
      link.sendStream(files);
    });
  }

  /**
   * A write to a dirty page of a mapping changes no time. After a flush, the first write does, so
   * only a file with an earlier ctime can be recognized as unchanged later.
   *
   * @param writers the volume's writers, which matter only for a flush
   */
  static Listing listing(Path volume, boolean flush, List<VolumeWriter> writers)
      throws IOException {
    long now = System.currentTimeMillis();
    long offset = now - TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    long settled = 0;
    if (flush && TRACKING_FILE_SYSTEMS.contains(Files.getFileStore(volume).type())) {
      long margin = DirectWriters.existAmong(writers) ? DIRECT_MARGIN_MILLIS : MARGIN_MILLIS;
      Libc.syncFileSystem(volume.toString());
      settled = TimeUnit.MILLISECONDS.toSeconds(now - margin);
    }
    String bootId = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    return new Listing(bootId, offset, settled);
  }

  /** Describes a capture or a round. Only the next one changes its files, with a later ctime. */
  static Listing settledListing(Path directory) throws IOException {
    Listing now = listing(directory, false, List.of());
    return new Listing(now.bootId(), now.clockOffsetMillis(), Instant.now().getEpochSecond() + 1);
  }

  private void sendChanges(CaptureDirectory capture, long maxBytes) throws IOException {
    Path requests = sandbox.root().resolve(Rsync.NAMES);
    try (OutputStream lines = Files.newOutputStream(requests)) {
      link.receiveStream(lines);
    }
    ChangeHistory history =
        Objects.requireNonNullElseGet(ChangeHistory.read(capture.history()), ChangeHistory::new);
    link.writeStream(log -> {
      try (NulLines lines = new NulLines(requests);
          RedoWriter writer =
              new RedoWriter(sandbox.volume(), history, log, _ -> cancellation.check())) {
        writer.write(lines, maxBytes);
      }
    });
  }

  /** Answers the requests for changes and pages that precede a batch. */
  private Batch nextBatch(Path volume) throws IOException {
    TransferMessage message = link.read().message();
    if (message instanceof RequestChanges(long maxBytes) && request.capture() != null) {
      sendChanges(new CaptureDirectory(volume.resolveSibling("")), maxBytes);
      message = link.read().message();
    }
    if (message instanceof ComparePages) {
      try (PagePatcher patcher = new PagePatcher(link, sandbox.volume(), _ -> {})) {
        for (; message instanceof ComparePages pages; message = link.read().message()) {
          patcher.answer(pages);
        }
      }
    }
    if (message instanceof Batch batch) {
      return batch;
    }
    throw new ProtocolException(
        "expected a batch, but received " + message.getClass().getSimpleName());
  }

  private void send(Batch batch, Listing listing) throws IOException, InterruptedException {
    try (OutputStream names = Files.newOutputStream(sandbox.root().resolve(Rsync.NAMES))) {
      link.receiveStream(names);
    }
    report(batch.doneBytes(), batch);
    if (batch.pages()) {
      sendPages(batch, listing);
    }
    RsyncErrors errors = new RsyncErrors(request.live());
    try (ChildProcess rsync =
        sandbox.start(
            Rsync.client(sandbox.programs(), batch, request.bytesPerSecond()),
            line -> !isOnlyProgress(line, batch) && errors.test(line))) {
      int code = Rsync.exchange(rsync, link);
      // A failure of the target makes this side fail too, so the target reports first.
      BatchDone target = link.receive(BatchDone.class);
      if (target.abandoned() && request.live() ? errors.hasSystemError() : errors.isFailure(code)) {
        IOException failure = rsync.failure("copy the files");
        throw target.errors().isEmpty()
            ? failure
            : new IOException(failure.getMessage() + "; on the target: " + target.errors());
      }
      link.send(BatchDone.SUCCESS);
    }
  }

  private void sendPages(Batch batch, Listing listing) throws IOException {
    Path names = sandbox.root().resolve(Rsync.NAMES);
    Checksums.requireBounded(Files.size(names));
    List<String> paths = NulLines.readAll(names);
    FileCopier.Meter meter = meter(bytes -> report(batch.doneBytes() + bytes, batch));
    try (SparseSender sender =
        new SparseSender(link, sandbox.volume(), request.bytesPerSecond(), meter)) {
      sender.send(paths);
    }
    if (request.live()) {
      // rsync would read the holes of a file that is growing. The next pass copies it in any case.
      try (FileTree files = new FileTree(sandbox.volume());
          OutputStream settled = NulLines.create(names)) {
        for (String path : paths) {
          try (FileHandle file = files.find(path)) {
            if (file != null && file.status().changed().seconds() < listing.settledSeconds()) {
              NulLines.write(settled, path);
            }
          }
        }
      }
    }
  }

  /** Returns a meter that ends a canceled pass, and reports the sum of the lengths. */
  private FileCopier.Meter meter(LongConsumer onTotal) {
    AtomicLong total = new AtomicLong();
    return bytes -> {
      cancellation.check();
      onTotal.accept(total.addAndGet(bytes));
    };
  }

  private void sendChecksums(Batch batch, Listing listing)
      throws IOException, InterruptedException {
    long done = doneBytes;
    LongConsumer onChecked =
        bytes -> onProgress.accept(new Copied(done, batch.totalBytes(), bytes));
    Checksums checksums = new Checksums(sandbox, request.live(), onChecked);
    Path names = sandbox.root().resolve(Rsync.NAMES);
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    // The next pass copies a file that is not settled in any case.
    Predicate<ListedFile> settled =
        file -> !request.live() || file.changedBefore(listing.settledSeconds());
    for (Checksums.Entry entry :
        batch.pages()
            ? checksums.readSparse(names, settled, meter(onChecked))
            : checksums.read(names, settled)) {
      NulLines.write(lines, entry.line());
    }
    link.sendStream(new ByteArrayInputStream(lines.toByteArray()));
  }

  private void report(long done, Batch batch) {
    doneBytes = Math.min(done, batch.totalBytes());
    onProgress.accept(new Copied(doneBytes, batch.totalBytes(), 0));
  }

  private boolean isOnlyProgress(String line, Batch batch) {
    Matcher progress = PROGRESS.matcher(line);
    if (!progress.matches()) {
      return false;
    }
    long done = batch.doneBytes() + Long.parseLong(progress.group(1));
    if (!batch.pages()) {
      report(done, batch);
    }
    return progress.group(2).isEmpty();
  }
}
