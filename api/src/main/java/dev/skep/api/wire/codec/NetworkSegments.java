package dev.skep.api.wire.codec;

import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import tools.jackson.databind.ObjectWriter;

/**
 * Splits a node's network state into segments and identifies each by a digest of its content. The
 * members and floating addresses form one segment, and each network forms another. A node that
 * reconnects lists its digests, so that the leader sends only the segments that differ.
 *
 * <p>An instance remembers the hash of every line that it has seen, because most lines are shared
 * by many nodes. Discard it together with those lines. Not thread-safe.
 */
public final class NetworkSegments {
  private static final ObjectWriter WRITER = Mappers.LENIENT.writerFor(NetworkStateLine.class);
  private static final int DIGEST_BYTES = 16;

  private final IdentityHashMap<NetworkStateLine, Long> lineHashes = new IdentityHashMap<>();
  private final MessageDigest sha256;

  /** Creates an instance that has seen no lines. */
  public NetworkSegments() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime must support SHA-256", e);
    }
  }

  /** Returns the segments in their order, as views of the list, keyed by hexadecimal digest. */
  public SequencedMap<String, List<NetworkStateLine>> split(List<NetworkStateLine> lines) {
    SequencedMap<String, List<NetworkStateLine>> segments = new LinkedHashMap<>();
    int start = 0;
    for (int end = 1; end <= lines.size(); end++) {
      if (end == lines.size() || lines.get(end) instanceof NodeNetworks.Overlay) {
        List<NetworkStateLine> segment = lines.subList(start, end);
        segments.put(digest(segment), segment);
        start = end;
      }
    }
    return segments;
  }

  private String digest(List<NetworkStateLine> segment) {
    ByteBuffer hashes = ByteBuffer.allocate(segment.size() * Long.BYTES);
    for (NetworkStateLine line : segment) {
      hashes.putLong(lineHashes.computeIfAbsent(line, this::hash));
    }
    return HexFormat.of().formatHex(sha256.digest(hashes.array()), 0, DIGEST_BYTES);
  }

  private long hash(NetworkStateLine line) {
    return ByteBuffer.wrap(sha256.digest(WRITER.writeValueAsBytes(line))).getLong();
  }
}
