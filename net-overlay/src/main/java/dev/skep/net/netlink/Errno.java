package dev.skep.net.netlink;

import java.util.Arrays;

/** Kernel error codes, named as in errno(3). */
public enum Errno {
  EPERM(1, "operation not permitted; requires root, or CAP_NET_ADMIN and CAP_SYS_ADMIN"),
  ENOENT(2, "not found"),
  ESRCH(3, "not found"),
  EINTR(4, "interrupted"),
  EIO(5, "input/output error"),
  ENXIO(6, "no such device or address"),
  EBADF(9, "bad file descriptor"),
  EAGAIN(11, "timed out"),
  ENOMEM(12, "out of memory"),
  EACCES(13, "permission denied"),
  EBUSY(16, "device or resource busy"),
  EEXIST(17, "already exists"),
  ENODEV(19, "no such device"),
  ENOTDIR(20, "not a directory"),
  EINVAL(22, "invalid argument"),
  ENOSPC(28, "no space left"),
  EROFS(30, "read-only file system"),
  ERANGE(34, "out of range"),
  ENODATA(61, "no data available"),
  EPROTONOSUPPORT(93, "protocol not supported by the kernel"),
  EOPNOTSUPP(95, "operation not supported by the kernel"),
  EAFNOSUPPORT(97, "address family not supported by the kernel"),
  EADDRINUSE(98, "address already in use"),
  EADDRNOTAVAIL(99, "address not available on this host"),
  ENETDOWN(100, "network is down"),
  ENETUNREACH(101, "network is unreachable"),
  ENOBUFS(105, "no buffer space available"),
  EUCLEAN(117, "the file system is corrupt"),
  EDQUOT(122, "disk quota exceeded"),
  /** Any other error. {@link KernelException#number} returns the numeric code. */
  OTHER(0, "rejected by the kernel");

  private final int number;
  private final String description;

  Errno(int number, String description) {
    this.number = number;
    this.description = description;
  }

  /**
   * Returns the constant for a Linux error number (asm-generic/errno.h), or {@link #OTHER} if there
   * is none.
   */
  static Errno of(int number) {
    return Arrays.stream(values())
        .filter(known -> known != OTHER && known.number == number)
        .findFirst()
        .orElse(OTHER);
  }

  /** Returns a short human-readable description. */
  public String description() {
    return description;
  }
}
