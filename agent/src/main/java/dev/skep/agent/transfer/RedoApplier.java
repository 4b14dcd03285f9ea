package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.RedoRecord.require;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.transfer.PassPlan.Base;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link RedoLog}, which may be from a compromised node, to one directory. The log has no
 * paths. It can change only the files that this node has selected, and only within their listed
 * sizes. Applying it again has no further effect.
 */
final class RedoApplier implements AutoCloseable {
  private final InputStream input;
  private final FileTree files;
  private final FileCopier.Meter meter;
  private final Consumer<ListedFile> onDifference;
  private final Predicate<ListedFile> mayVerify;
  private final RedoRecord record = new RedoRecord();

  /**
   * Creates an applier, which takes over no resource.
   *
   * @param mayVerify selects the originals whose copies the log may make this node read in full
   * @param onDifference receives each original whose copy has the wrong checksum afterward
   */
  RedoApplier(
      InputStream input,
      FileTree files,
      FileCopier.Meter meter,
      Predicate<ListedFile> mayVerify,
      Consumer<ListedFile> onDifference) {
    this.input = input;
    this.files = files;
    this.meter = meter;
    this.mayVerify = mayVerify;
    this.onDifference = onDifference;
  }

  /**
   * Returns the new version of each copy that now equals its original, by path.
   *
   * @param bases returns the file that has an index in the log, or null to skip it
   * @throws ProtocolException before it applies a damaged record
   */
  Map<String, String> apply(LongFunction<@Nullable Base> bases) throws IOException {
    Map<String, String> versions = new HashMap<>();
    long index = -1;
    while (record.read(input) != RedoRecord.END) {
      require(
          record.type() == RedoRecord.FILE && record.number() > index, "a file is out of order");
      index = record.number();
      Base base = bases.apply(index);
      String version = base == null ? null : applyFile(base);
      if (base != null && version != null) {
        versions.put(base.original().path(), version);
      }
      while (record.type() != RedoRecord.METADATA) {
        meter.add(0);
        record.read(input);
      }
    }
    return versions;
  }

  private @Nullable String applyFile(Base base) throws IOException {
    ListedFile original = base.original();
    require(record.length() == original.size(), "a file does not have its listed size");
    meter.add(0);
    try (FileHandle copy = files.find(base.copy().path())) {
      if (copy == null
          || !base.copy().isSameVersion(copy.status())
          || (base.isRenamed() && !files.rename(base.copy().path(), original.path()))) {
        return null;
      }
      try (OpenFile content = copy.open(true)) {
        // This always changes the ctime, so the checkpoint no longer matches a copy that differs.
        content.setSize(original.size());
        if (!applyBlocks(content, original.size()) || !verify(content, original)) {
          return null;
        }
      }
      metadata().applyTo(copy, false);
      return ListedFile.versionOf(copy.status());
    } catch (KernelException e) {
      throw MirrorPass.failure(original, e);
    }
  }

  /** Returns false if the file system cannot create a hole. */
  private boolean applyBlocks(OpenFile content, long size) throws IOException {
    long end = 0;
    while (record.read(input) == RedoRecord.DATA || record.type() == RedoRecord.HOLE) {
      long offset = record.number();
      long length = record.length();
      require(
          offset >= end && length > 0 && length <= size - offset,
          "a block is out of order or outside its file");
      end = offset + length;
      meter.add(length);
      if (record.type() == RedoRecord.DATA) {
        content.write(record.payload(length), offset);
      } else if (!content.punchHole(offset, length)) {
        return false;
      }
    }
    if (end > 0) {
      // A flush of the file system can miss a write error, and no later log repeats these blocks.
      content.flush();
    }
    return true;
  }

  private boolean verify(OpenFile content, ListedFile original) throws IOException {
    if (record.type() == RedoRecord.CHECKSUM) {
      require(mayVerify.test(original), "it has a checksum that was not requested");
      if (record.number() != RedoRecord.checksumOf(content, original.size(), meter)) {
        onDifference.accept(original);
        return false;
      }
      record.read(input);
    }
    return true;
  }

  private FileMetadata metadata() throws ProtocolException {
    require(record.type() == RedoRecord.METADATA, "a file has no metadata");
    try {
      String json = new String(record.payload(record.length()).toArray(JAVA_BYTE), UTF_8);
      return ApiCodec.decodeUntrusted(json, FileMetadata.class);
    } catch (IllegalArgumentException _) {
      throw RedoRecord.damaged("a file has malformed metadata");
    }
  }

  @Override
  public void close() {
    record.close();
  }
}
