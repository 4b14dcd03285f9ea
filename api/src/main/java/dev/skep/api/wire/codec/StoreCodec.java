package dev.skep.api.wire.codec;

import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.state.UnknownFeatureException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;

/**
 * Encodes Raft log entries and snapshots as CBOR (RFC 8949), prefixed with a one-byte format
 * version. Golden-file tests ensure that previously written data remains readable.
 */
public final class StoreCodec {
  /** Format version, written as the first byte of every encoded value. */
  static final int FORMAT_VERSION = 1;

  private static final ObjectWriter ENTRY_WRITER = Mappers.STRICT.writerFor(LogEntry.class);
  private static final ObjectReader ENTRY_READER = Mappers.STRICT.readerFor(LogEntry.class);
  private static final ObjectWriter OUTCOME_WRITER =
      Mappers.STRICT.writerFor(TransactionOutcome.class);
  private static final ObjectReader OUTCOME_READER =
      Mappers.STRICT.readerFor(TransactionOutcome.class);

  /**
   * Writes the resources in a snapshot. Flushing is disabled because Jackson would otherwise issue
   * one system call per resource.
   */
  private static final ObjectWriter RESOURCE_WRITER =
      Mappers.STRICT
          .writerFor(Resource.class)
          .without(SerializationFeature.FLUSH_AFTER_WRITE_VALUE);

  private static final ObjectReader RESOURCE_READER =
      Mappers.STRICT
          .readerFor(Resource.class)
          .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  private static final ObjectWriter HEADER_WRITER = Mappers.STRICT.writerFor(Snapshot.Header.class);
  private static final ObjectReader HEADER_READER =
      Mappers.STRICT
          .readerFor(Snapshot.Header.class)
          .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private StoreCodec() {}

  /** Encodes a Raft log entry. */
  public static byte[] encode(LogEntry entry) {
    return prependVersion(ENTRY_WRITER.writeValueAsBytes(entry));
  }

  /**
   * Decodes a Raft log entry.
   *
   * @throws UnknownFeatureException if the entry uses a feature that this build does not support
   */
  public static LogEntry decodeEntry(byte[] bytes) {
    return decode(ENTRY_READER, bytes, "log entry");
  }

  /** Encodes a transaction outcome. */
  public static byte[] encode(TransactionOutcome outcome) {
    return prependVersion(OUTCOME_WRITER.writeValueAsBytes(outcome));
  }

  /** Decodes a transaction outcome. */
  public static TransactionOutcome decodeOutcome(byte[] bytes) {
    return decode(OUTCOME_READER, bytes, "transaction outcome");
  }

  /**
   * Writes a snapshot of the cluster state. Equal states produce identical bytes. This method does
   * not close the stream.
   */
  public static void writeSnapshot(ClusterState state, OutputStream out) throws IOException {
    writeSnapshot(Snapshot.header(state), Snapshot.resources(state), out);
  }

  /** Writes a snapshot, or a part of one. This method does not close the stream. */
  public static void writeSnapshot(
      Snapshot.Header header, Stream<Resource> resources, OutputStream out) throws IOException {
    out.write(FORMAT_VERSION);
    try (JsonGenerator generator =
        Mappers.STRICT
            .writer()
            .without(StreamWriteFeature.AUTO_CLOSE_TARGET)
            .createGenerator(out)) {
      HEADER_WRITER.writeValue(generator, header);
      resources.forEach(resource -> RESOURCE_WRITER.writeValue(generator, resource));
    }
  }

  /** Returns the number of bytes that a resource takes in a snapshot. */
  public static int snapshotSize(Resource resource) {
    return RESOURCE_WRITER.writeValueAsBytes(resource).length;
  }

  /**
   * Reads a snapshot written by {@link #writeSnapshot}, consuming the stream to its end.
   *
   * @throws UnknownFeatureException if the snapshot uses a feature that this build does not support
   */
  public static ClusterState readSnapshot(InputStream in) throws IOException {
    List<Resource> resources = new ArrayList<>();
    return Snapshot.restore(readSnapshot(in, resources::add), resources);
  }

  /**
   * Passes each resource of a snapshot to a consumer, and returns the snapshot's header.
   *
   * @throws UnknownFeatureException if the snapshot uses a feature that this build does not support
   */
  public static Snapshot.Header readSnapshot(InputStream in, Consumer<Resource> resources)
      throws IOException {
    checkFormat(in.read(), "snapshot");
    try (JsonParser parser = Mappers.STRICT.createParser(in)) {
      Snapshot.Header header = HEADER_READER.readValue(parser);
      if (header.featureLevel() > FeatureLevel.supported()) {
        throw new UnknownFeatureException(
            "the snapshot requires feature level " + header.featureLevel());
      }
      RESOURCE_READER.<Resource>readValues(parser).forEachRemaining(resources);
      return header;
    } catch (JacksonException e) {
      throw new UnknownFeatureException("cannot decode snapshot: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Returns the SHA-256 digest of the state's snapshot in hexadecimal. All managers compute the
   * same digest at the same revision.
   */
  public static String digest(ClusterState state) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      writeSnapshot(state, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available on this Java platform", e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] prependVersion(byte[] body) {
    byte[] bytes = new byte[body.length + 1];
    bytes[0] = FORMAT_VERSION;
    System.arraycopy(body, 0, bytes, 1, body.length);
    return bytes;
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // The reader determines the type.
  private static <T> T decode(ObjectReader reader, byte[] bytes, String description) {
    checkFormat(bytes.length == 0 ? -1 : bytes[0], description);
    try {
      return reader.readValue(bytes, 1, bytes.length - 1);
    } catch (JacksonException e) {
      throw new UnknownFeatureException(
          "cannot decode " + description + ": " + e.getOriginalMessage(), e);
    }
  }

  private static void checkFormat(int version, String description) {
    if (version != FORMAT_VERSION) {
      throw new UnknownFeatureException(
          "the "
              + description
              + " has format version "
              + version
              + ", but this build supports version "
              + FORMAT_VERSION);
    }
  }
}
