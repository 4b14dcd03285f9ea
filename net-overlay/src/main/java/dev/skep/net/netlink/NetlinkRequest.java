package dev.skep.net.netlink;

import java.util.Set;

/**
 * A netlink request that changes kernel state.
 *
 * @param operation the operation, as a verb phrase that follows "cannot" in error messages
 * @param type the message type
 * @param flags the flags to set in addition to those common to all requests (linux/netlink.h)
 * @param body the message payload
 * @param ignoredErrors the errors that count as success, such as {@link Errno#ENOENT} for a
 *     deletion
 */
public record NetlinkRequest(
    String operation, int type, int flags, byte[] body, Set<Errno> ignoredErrors) {
  /** Flags that create an object and fail if it already exists (NLM_F_CREATE | NLM_F_EXCL). */
  static final int CREATE = 0x400 | 0x200;

  /** Flags that create an object or replace the existing one (NLM_F_CREATE | NLM_F_REPLACE). */
  static final int REPLACE = 0x400 | 0x100;

  static NetlinkRequest create(String operation, int type, NetlinkBody body) {
    return new NetlinkRequest(operation, type, CREATE, body.toBytes(), Set.of());
  }

  static NetlinkRequest replace(String operation, int type, NetlinkBody body) {
    return new NetlinkRequest(operation, type, REPLACE, body.toBytes(), Set.of());
  }

  static NetlinkRequest change(String operation, int type, NetlinkBody body) {
    return new NetlinkRequest(operation, type, 0, body.toBytes(), Set.of());
  }

  /** Returns a copy of this request that also succeeds if the object already exists. */
  NetlinkRequest ignoreExisting() {
    return new NetlinkRequest(operation, type, flags, body, Set.of(Errno.EEXIST));
  }

  /** Creates a delete request that also succeeds if the object or its device no longer exists. */
  static NetlinkRequest delete(String operation, int type, NetlinkBody body) {
    return new NetlinkRequest(
        operation,
        type,
        0,
        body.toBytes(),
        Set.of(Errno.ENOENT, Errno.ESRCH, Errno.ENODEV, Errno.EADDRNOTAVAIL));
  }
}
