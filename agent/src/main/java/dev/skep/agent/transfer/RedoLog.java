package dev.skep.agent.transfer;

import dev.skep.agent.transfer.PassPlan.Base;
import dev.skep.agent.transfer.TransferLink.StreamWriter;
import dev.skep.api.util.AtomicFile;
import java.io.BufferedInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changed blocks of a standby copy's latest round. They are applied to the data directory, and
 * before the next pass to its sibling. Neither directory holds a round at that time, so no round
 * depends on the log. See "The redo log" in docs/internals/standby.md.
 *
 * @param directory the state directory of the sibling's mirror, which is deleted with the sibling
 */
record RedoLog(Path directory) {
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final Logger LOG = LoggerFactory.getLogger(RedoLog.class);

  /** Returns the log of the copy whose data is in a subdirectory of a volume's directory. */
  static RedoLog of(Path volume) {
    return new RedoLog(volume.resolve(RoundDirectories.MIRROR_STATE));
  }

  private Path records() {
    return directory.resolve("redo");
  }

  /** Has the versions before and after the log for each index, if the log has been applied. */
  private Path index() {
    return directory.resolve("redo.index");
  }

  /** Returns the size in bytes, or 0 if there is no log. */
  long size() {
    return records().toFile().length();
  }

  /**
   * Replaces the log, flushes it, and applies it to the data directory.
   *
   * @param bases the requested files, in order
   * @param verify selects the originals whose checksums were requested
   * @return the new version of each copy that now equals its original, by path
   * @throws ProtocolException if the log is damaged or exceeds {@code maxBytes}
   */
  Map<String, String> receive(
      StreamWriter source,
      long maxBytes,
      List<Base> bases,
      Predicate<ListedFile> verify,
      FileTree data,
      FileCopier.Meter meter)
      throws IOException {
    delete();
    // A crash must not combine the previous index with the new records.
    AtomicFile.syncDirectory(AtomicFile.directory(directory));
    try {
      store(source, maxBytes, meter);
      Map<String, String> versions =
          apply(index -> index < bases.size() ? bases.get((int) index) : null, verify, data, meter);
      try (OutputStream lines = NulLines.create(index())) {
        for (int index = 0; index < bases.size(); index++) {
          Base base = bases.get(index);
          String after = versions.getOrDefault(base.original().path(), "");
          NulLines.write(lines, index + " " + base.copy().version() + " " + after);
        }
      }
      return versions;
    } catch (IOException e) {
      delete();
      throw e;
    }
  }

  private void store(StreamWriter source, long maxBytes, FileCopier.Meter meter)
      throws IOException {
    try (FileOutputStream file = new FileOutputStream(records().toFile())) {
      source.writeTo(
          new OutputStream() {
            private long size;

            @Override
            public void write(int value) throws IOException {
              write(new byte[] {(byte) value});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
              size += length;
              RedoRecord.require(size <= maxBytes, "it exceeds the requested size");
              meter.add(length);
              file.write(bytes, offset, length);
            }
          });
      file.getFD().sync();
    }
  }

  /**
   * Applies the log to each file of the sibling that lacks exactly these changes, and deletes the
   * log. If it is damaged, the result is empty, so that the mirror compares the files.
   *
   * @param bases the sibling's copies of the files in the data directory
   * @return the new version of each copy that now equals its original, by path
   */
  Map<String, String> replay(List<Base> bases, FileTree sibling, FileCopier.Meter meter)
      throws IOException {
    try {
      return Files.exists(index())
          ? apply(byIndex(bases)::get, _ -> true, sibling, meter)
          : Map.of();
    } catch (ProtocolException e) {
      LOG.warn("comparing the files instead of replaying {}: {}", records(), e.getMessage());
      return Map.of();
    } finally {
      delete();
    }
  }

  private Map<Long, Base> byIndex(List<Base> bases) throws IOException {
    Map<String, Base> byVersions = new HashMap<>();
    bases.forEach(base -> byVersions.put(base.version() + " " + base.original().version(), base));
    Map<Long, Base> found = new HashMap<>();
    try (NulLines lines = new NulLines(index())) {
      long index = 0;
      for (String line = lines.next(); line != null; line = lines.next(), index++) {
        String prefix = index + " ";
        RedoRecord.require(line.startsWith(prefix), "its index is incomplete");
        Base base = byVersions.get(line.substring(prefix.length()));
        if (base != null) {
          found.put(index, base);
        }
      }
    }
    return found;
  }

  private Map<String, String> apply(
      LongFunction<@Nullable Base> bases,
      Predicate<ListedFile> verify,
      FileTree files,
      FileCopier.Meter meter)
      throws IOException {
    try (InputStream input =
            new BufferedInputStream(Files.newInputStream(records()), BUFFER_BYTES);
        RedoApplier applier =
            new RedoApplier(input, files, meter, verify, this::reportDifference)) {
      return applier.apply(bases);
    }
  }

  private void reportDifference(ListedFile file) {
    LOG.warn(
        "repairing {} in the standby copy {}, because it differs from the primary's capture; check the disks of both nodes",
        file.name(),
        directory.getParent());
  }

  /** Deletes the log if it exists. This needs no free space. */
  void delete() throws IOException {
    Files.deleteIfExists(index());
    Files.deleteIfExists(records());
  }
}
