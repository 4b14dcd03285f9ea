package dev.skep.server.leader.git;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.eclipse.jgit.internal.storage.dfs.DfsRepositoryDescription;
import org.eclipse.jgit.internal.storage.dfs.InMemoryRepository;
import org.eclipse.jgit.lib.ObjectInserter;
import org.eclipse.jgit.transport.PackParser;

/** A repository on the heap that limits the size of the pack that it receives. */
final class BoundedRepository extends InMemoryRepository {
  /** Maximum compressed size of a commit, and uncompressed size of one file, in bytes. */
  static final int MAX_BYTES = 32 * 1024 * 1024;

  /** Maximum number of files and directories. The parser allocates memory for each in advance. */
  static final int MAX_OBJECTS = 200_000;

  /** A pack starts with a signature, a version, and the number of objects, of four bytes each. */
  private static final int HEADER_BYTES = 12;

  private volatile boolean exceeded;

  BoundedRepository() {
    super(new DfsRepositoryDescription());
  }

  /** Returns whether a download was aborted because of a limit. */
  boolean hasExceededLimit() {
    return exceeded;
  }

  @Override
  public ObjectInserter newObjectInserter() {
    ObjectInserter inserter = super.newObjectInserter();
    return new ObjectInserter.Filter() {
      @Override
      protected ObjectInserter delegate() {
        return inserter;
      }

      @Override
      public PackParser newPackParser(InputStream in) throws IOException {
        byte[] header = in.readNBytes(HEADER_BYTES);
        if (header.length == HEADER_BYTES
            && Integer.toUnsignedLong(ByteBuffer.wrap(header).getInt(HEADER_BYTES - Integer.BYTES))
                > MAX_OBJECTS) {
          throw limitExceeded();
        }
        PackParser parser =
            inserter.newPackParser(
                new LimitedPack(
                    new java.io.SequenceInputStream(new ByteArrayInputStream(header), in)));
        parser.setMaxObjectSizeLimit(MAX_BYTES);
        return parser;
      }
    };
  }

  private IOException limitExceeded() {
    exceeded = true;
    return new IOException("the pack is too large");
  }

  private final class LimitedPack extends FilterInputStream {
    private long remaining = MAX_BYTES;

    LimitedPack(InputStream in) {
      super(in);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = super.read(buffer, offset, length);
      remaining -= count;
      if (remaining < 0) {
        throw limitExceeded();
      }
      return count;
    }
  }
}
