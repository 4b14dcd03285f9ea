package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.CorruptLogException;
import dev.skep.store.atomix.log.DoubleBufferedFile;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A crash-safe backup of the committed Raft configuration. Atomix overwrites its own copy in place,
 * so a power failure can destroy both the old and the new version.
 */
final class ConfigurationBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigurationBackup.class);
  private static final int FORMAT = 1;

  private final Path path;
  private final DoubleBufferedFile file;
  private long savedIndex = -1;

  private ConfigurationBackup(Path path, DoubleBufferedFile file) {
    this.path = path;
    this.file = file;
  }

  static ConfigurationBackup open(Path path) throws IOException {
    return new ConfigurationBackup(path, DoubleBufferedFile.open(path));
  }

  /**
   * Restores the Atomix configuration, which has no checksum, from the backup, unless the Atomix
   * configuration is newer.
   */
  void repair(MetaStore meta) throws IOException {
    Optional<Configuration> stored = load(meta);
    if (file.content().isPresent()) {
      Configuration backup = decode(file.content().get());
      if (stored.isEmpty()) {
        LOG.warn("the Raft configuration is corrupt; restoring it from the backup in {}", path);
      }
      if (stored.isEmpty() || stored.get().index() <= backup.index()) {
        meta.storeConfiguration(backup);
      }
    }
  }

  private static Optional<Configuration> load(MetaStore meta) {
    try {
      return Optional.ofNullable(meta.loadConfiguration());
    } catch (RuntimeException e) {
      return Optional.empty();
    }
  }

  /** Saves a committed configuration, unless it has already been saved. */
  void save(Configuration configuration) throws IOException {
    if (configuration.index() != savedIndex) {
      file.write(encode(configuration));
      savedIndex = configuration.index();
    }
  }

  private static byte[] encode(Configuration configuration) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(FORMAT);
    out.writeLong(configuration.index());
    out.writeLong(configuration.term());
    out.writeLong(configuration.time());
    out.writeInt(configuration.members().size());
    for (RaftMember member : configuration.members()) {
      out.writeUTF(member.memberId().id());
      out.writeUTF(member.getType().name());
    }
    return bytes.toByteArray();
  }

  private Configuration decode(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    if (in.readByte() != FORMAT) {
      throw new CorruptLogException(
          path.toString(), "the file was written by a newer version of skep");
    }
    long index = in.readLong();
    long term = in.readLong();
    long time = in.readLong();
    List<RaftMember> members = new ArrayList<>();
    int count = in.readInt();
    for (int i = 0; i < count; i++) {
      members.add(
          new DefaultRaftMember(
              MemberId.from(in.readUTF()),
              RaftMember.Type.valueOf(in.readUTF()),
              Instant.ofEpochMilli(time)));
    }
    return new Configuration(index, term, time, members);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
