package dev.skep.manifests.values;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Parses file permission bits. A string is octal, as in chmod(1), with or without a leading {@code
 * 0} or {@code 0o}. A number follows the YAML rules, under which it is octal only if it starts with
 * a zero, so {@code 755} means 01363.
 */
public final class FileMode {
  /**
   * The highest valid mode: the setuid, setgid and sticky bits, and read, write and execute for the
   * owner, the group and others.
   */
  private static final int MAX_MODE = 07777;

  private static final int OCTAL = 8;
  private static final int READ = 4;
  private static final int WRITE = 2;
  private static final int EXECUTE = 1;
  private static final Pattern OCTAL_SYNTAX = Pattern.compile("(?:0[oO])?[0-7]{1,5}");

  private FileMode() {}

  /**
   * Parses an octal mode string.
   *
   * @throws InvalidValueException if the string is not octal or exceeds 07777
   */
  public static int parse(String text) throws InvalidValueException {
    if (OCTAL_SYNTAX.matcher(text).matches()) {
      int bits = Integer.parseInt(text.replaceFirst("^0[oO]", ""), OCTAL);
      if (bits <= MAX_MODE) {
        return bits;
      }
    }
    throw new InvalidValueException(
        "invalid file mode '" + text + "': use an octal value such as 0440");
  }

  /**
   * Returns a warning if a decimal number was probably intended to be octal: its digits form a
   * common mode, but its decimal value does not.
   *
   * @param number the number in decimal, as parsed from YAML
   */
  public static Optional<String> warnIfDecimal(String number) {
    if (!OCTAL_SYNTAX.matcher(number).matches() || number.startsWith("0")) {
      return Optional.empty();
    }
    int asDecimal = Integer.parseInt(number);
    int asOctal = Integer.parseInt(number, OCTAL);
    return asOctal <= MAX_MODE
            && isCommon(asOctal)
            && !(asDecimal <= MAX_MODE && isCommon(asDecimal))
        ? Optional.of(
            ("mode %s is a decimal number and equals octal %s; if you meant an octal value, use"
                    + " mode: %s")
                .formatted(number, octal(asDecimal), octal(asOctal)))
        : Optional.empty();
  }

  private static String octal(int bits) {
    return "0" + Integer.toOctalString(bits);
  }

  /**
   * Returns whether a file mode is plausible. The owner must have read access, and each permission
   * class (owner, group, others) must have no more permissions than the previous one. The group and
   * others may have write access only if they have all permissions of the previous class. If the
   * group has no permissions, others are compared with the owner.
   */
  private static boolean isCommon(int mode) {
    int owner = mode >> 6 & 7;
    int group = mode >> 3 & 7;
    int others = mode & 7;
    return owner >= READ && isWithin(group, owner) && isWithin(others, group == 0 ? owner : group);
  }

  private static boolean isWithin(int permissions, int limit) {
    boolean sensible = permissions <= EXECUTE || permissions >= READ;
    boolean writes = (permissions & WRITE) != 0;
    return sensible && (permissions & ~limit) == 0 && (!writes || permissions == limit);
  }
}
