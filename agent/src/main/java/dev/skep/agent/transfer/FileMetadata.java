package dev.skep.agent.transfer;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.FileHandle.Status;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The owner, mode, modification time, extended attributes, and ACLs of any file.
 *
 * @param attributes the values by name, in which each character is one byte
 */
record FileMetadata(
    int user, int group, int mode, FileHandle.Time modified, Map<String, String> attributes) {
  static FileMetadata of(FileHandle file) {
    Status status = file.status();
    Map<String, String> attributes = new LinkedHashMap<>();
    for (String name : file.attributeNames()) {
      String value = isCopied(name, true) ? file.attribute(name) : null;
      if (value != null) {
        attributes.put(name, value);
      }
    }
    return new FileMetadata(
        status.user(), status.group(), status.mode(), status.modified(), attributes);
  }

  /**
   * Changes what differs in a file of the same type.
   *
   * @param sameHost whether to include the SELinux label, which a container on the original's host
   *     needs to read the copy
   */
  void applyTo(FileHandle copy, boolean sameHost) {
    Status present = copy.status();
    // Each step can undo a part of the later ones, but not of the earlier ones.
    if (present.user() != user || present.group() != group) {
      copy.setOwner(user, group);
    }
    Set<String> names = new LinkedHashSet<>(copy.attributeNames());
    names.addAll(attributes.keySet());
    for (String name : names) {
      if (isCopied(name, sameHost) && !Objects.equals(attributes.get(name), copy.attribute(name))) {
        copy.setAttribute(name, attributes.get(name));
      }
    }
    if (!present.isSymbolicLink() && copy.status().mode() != mode) {
      copy.setMode(mode);
    }
    if (!present.modified().equals(modified)) {
      copy.setModified(modified);
    }
  }

  /** Selects the attributes that {@link Rsync} copies. XFS repeats each ACL as an SGI attribute. */
  private static boolean isCopied(String name, boolean sameHost) {
    if (name.indexOf(0) >= 0 || name.startsWith("trusted.SGI_ACL_")) {
      return false;
    }
    return name.startsWith("system.")
        ? name.startsWith("system.posix_acl_")
        : sameHost || !name.equals("security.selinux");
  }
}
