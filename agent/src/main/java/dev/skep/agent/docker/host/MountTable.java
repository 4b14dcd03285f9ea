package dev.skep.agent.docker.host;

import dev.skep.api.model.HostPathInventory.Content;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The mounts of a host, which show the type of a file system without any access to it. */
final class MountTable {
  /** An unknown type counts as local, which at worst pins a task. */
  private static final Set<String> NETWORK_TYPES =
      Set.of(
          ("afs beegfs ceph cifs coda gfs2 glusterfs gpfs lustre nfs nfs4 ocfs2 pvfs2 smb3 smbfs"
                  + " fuse.blobfuse2 fuse.ceph fuse.ceph-fuse fuse.gcsfuse fuse.glusterfs"
                  + " fuse.juicefs fuse.mfs fuse.rclone fuse.s3fs fuse.seaweedfs fuse.sshfs")
              .split(" "));

  private static final Set<String> PSEUDO_TYPES =
      Set.of(
          ("binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs fusectl"
                  + " hugetlbfs mqueue nsfs proc pstore securityfs selinuxfs sysfs tracefs"
                  + " fuse.lxcfs")
              .split(" "));

  private static final int MOUNT_POINT_FIELD = 4;

  private record Entry(String directory, String type) {}

  private final List<Entry> entries = new ArrayList<>();

  private MountTable() {}

  /** Reads a file in the format of {@code /proc/self/mountinfo}. */
  static MountTable read(Path file) throws IOException {
    MountTable table = new MountTable();
    for (String line :
        new String(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList()) {
      List<String> fields = List.of(line.split(" ", -1));
      int separator = fields.indexOf("-");
      if (separator > MOUNT_POINT_FIELD && separator + 1 < fields.size()) {
        String directory = unescape(fields.get(MOUNT_POINT_FIELD));
        table.entries.add(new Entry(withSlash(directory), fields.get(separator + 1)));
      }
    }
    return table;
  }

  /** Returns the content of an absolute path if the type of its file system alone decides it. */
  Optional<Content> classify(Path path) {
    String name = withSlash(path.toString());
    Entry closest = new Entry("", "");
    for (Entry entry : entries) {
      // A later mount on the same directory hides the earlier one.
      if (name.startsWith(entry.directory)
          && entry.directory.length() >= closest.directory.length()) {
        closest = entry;
      }
    }
    // A host that boots from the network does not share its root file system.
    if (NETWORK_TYPES.contains(closest.type) && !closest.directory.equals("/")) {
      return Optional.of(Content.NETWORK);
    }
    return PSEUDO_TYPES.contains(closest.type) ? Optional.of(Content.SPECIAL) : Optional.empty();
  }

  private static String withSlash(String path) {
    return path.endsWith("/") ? path : path + "/";
  }

  private static String unescape(String field) {
    return field
        .replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\134", "\\");
  }
}
