package dev.skep.api.wire.codec;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.UnknownFeatureException;
import dev.skep.api.value.Kind;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Encodes the content of a backup file. The result contains the cluster key, so it must be
 * encrypted before it is stored.
 *
 * <p>The content is compressed with gzip. It consists of the format name, the skep version, the
 * creation time and the cluster key, followed by a {@linkplain StoreCodec#writeSnapshot snapshot}.
 * The format name and the skep version stay first in all future formats.
 */
public final class BackupCodec {
  private static final String FORMAT_PREFIX = "skep-backup/";
  private static final String FORMAT = FORMAT_PREFIX + 1;
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final String DAMAGED = "its content is incomplete or is not a skep backup";

  private BackupCodec() {}

  /** Writes a backup. This method does not close the stream. */
  public static void write(Backup backup, OutputStream out) throws IOException {
    GZIPOutputStream compressed = new GZIPOutputStream(out, BUFFER_BYTES);
    DataOutputStream data = new DataOutputStream(compressed);
    data.writeUTF(FORMAT);
    data.writeUTF(backup.skepVersion());
    data.writeLong(backup.createdAt().toEpochMilli());
    data.writeUTF(backup.clusterKey());
    StoreCodec.writeSnapshot(backup.state(), data);
    compressed.finish();
  }

  /**
   * An overview of a backup.
   *
   * @param cluster the cluster's ID
   * @param skepVersion the version of the manager that created the backup
   * @param featureLevel the feature level that skepd must support to restore the backup
   * @param stacks the number of stacks that have services
   * @param services the number of services that are not being removed
   */
  public record Summary(
      Id cluster,
      Instant createdAt,
      String skepVersion,
      int featureLevel,
      Revision revision,
      int nodes,
      int stacks,
      int services,
      int secrets,
      int configs) {}

  /** Everything in a backup except its resources. It is never logged, because it has the key. */
  private record Headers(
      String skepVersion, Instant createdAt, String clusterKey, Snapshot.Header snapshot) {}

  /**
   * Reads a backup to the end of the stream, verifies its checksum, and closes the stream.
   *
   * @throws IllegalArgumentException if the content is damaged or requires a newer version; the
   *     message is a clause for users that contains no key
   */
  public static Backup read(InputStream content) {
    List<Resource> resources = new ArrayList<>();
    Headers headers = scan(content, resources::add);
    return new Backup(
        headers.createdAt(),
        headers.skepVersion(),
        headers.clusterKey(),
        Snapshot.restore(headers.snapshot(), resources));
  }

  /**
   * Decodes a backup like {@link #read}, but does not keep its resources in memory.
   *
   * @throws IllegalArgumentException if the content is damaged or requires a newer version
   */
  public static Summary summarize(InputStream content) {
    Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
    Set<String> stacks = new HashSet<>();
    List<Id> clusters = new ArrayList<>();
    Headers headers =
        scan(
            content,
            resource -> {
              if (resource instanceof Service service) {
                if (service.isRemoving()) {
                  return;
                }
                Optional.ofNullable(service.meta().labels().get(Stack.NAMESPACE_LABEL))
                    .ifPresent(stacks::add);
              } else if (resource instanceof Cluster) {
                clusters.add(resource.id());
              }
              counts.merge(resource.kind(), 1, Integer::sum);
            });
    if (clusters.isEmpty()) {
      throw new IllegalArgumentException(DAMAGED);
    }
    return new Summary(
        clusters.getFirst(),
        headers.createdAt(),
        headers.skepVersion(),
        headers.snapshot().featureLevel(),
        headers.snapshot().revision(),
        counts.getOrDefault(Kind.NODE, 0),
        stacks.size(),
        counts.getOrDefault(Kind.SERVICE, 0),
        counts.getOrDefault(Kind.SECRET, 0),
        counts.getOrDefault(Kind.CONFIG, 0));
  }

  private static Headers scan(InputStream content, Consumer<Resource> resources) {
    try (content;
        InputStream decompressed = new GZIPInputStream(content, BUFFER_BYTES)) {
      DataInputStream in =
          new DataInputStream(decompressed) {
            @Override
            public void close() {
              // The snapshot's parser closes its input, but the rest is needed after a failure.
            }
          };
      String format = in.readUTF();
      if (!format.startsWith(FORMAT_PREFIX)) {
        throw new IOException("unknown format");
      }
      String version = in.readUTF().replaceAll("\\p{Cc}", " ");
      try {
        if (!format.equals(FORMAT)) {
          throw new UnknownFeatureException("unknown backup format");
        }
        Instant createdAt = Instant.ofEpochMilli(in.readLong());
        return new Headers(
            version, createdAt, in.readUTF(), StoreCodec.readSnapshot(in, resources));
      } catch (UnknownFeatureException e) {
        // Verify the checksum, so that damage is not reported as an unknown feature.
        in.transferTo(OutputStream.nullOutputStream());
        throw new IllegalArgumentException(
            "it has a format that this version of skep cannot read; use skep " + version, e);
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(DAMAGED, e);
    }
  }
}
