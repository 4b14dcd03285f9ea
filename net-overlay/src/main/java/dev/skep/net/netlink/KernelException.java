package dev.skep.net.netlink;

/**
 * Thrown when the kernel rejects an operation. The message describes the operation and includes the
 * kernel's reason.
 */
public final class KernelException extends RuntimeException {
  private final int number;

  /**
   * Creates the exception.
   *
   * @param operation the failed operation, as a verb phrase that follows "cannot" in the message
   * @param number the positive error number (errno(3))
   * @param kernelMessage the kernel's extended error message (NLMSGERR_ATTR_MSG in
   *     linux/netlink.h), or an empty string
   */
  public KernelException(String operation, int number, String kernelMessage) {
    super("cannot " + operation + ": " + reason(number, kernelMessage));
    this.number = number;
  }

  private static String reason(int number, String kernelMessage) {
    Errno errno = Errno.of(number);
    String name = errno == Errno.OTHER ? "errno " + number : errno.name();
    return (kernelMessage.isEmpty() ? errno.description() : kernelMessage) + " (" + name + ")";
  }

  /** Returns the symbolic error code. */
  public Errno errno() {
    return Errno.of(number);
  }

  /** Returns the positive error number, as defined in asm-generic/errno.h. */
  public int number() {
    return number;
  }
}
