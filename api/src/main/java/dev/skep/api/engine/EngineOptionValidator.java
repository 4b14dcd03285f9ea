package dev.skep.api.engine;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.value.Strings;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates individual container settings against the rules of Docker Engine 20.10 to 28 and runc.
 * Each method returns an error message, including a suggested fix, if every node would reject the
 * value. The result is empty if the value is valid or can be checked only on a node.
 */
public final class EngineOptionValidator {
  /** {@code ALL}, followed by the Linux capabilities without their {@code CAP_} prefix. */
  public static final List<String> CAPABILITIES =
      splitNames(
          "ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN",
          "DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE",
          "LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE",
          "NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYS_ADMIN SYS_BOOT",
          "SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME",
          "SYS_TTY_CONFIG SYSLOG WAKE_ALARM");

  private static final List<String> ULIMITS =
      splitNames(
          "core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime",
          "sigpending stack");

  private static final List<String> SIGNALS =
      splitNames(
          "ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT",
          "SEGV STKFLT STOP SYS TERM TRAP TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ");

  private static final Pattern REALTIME_OR_NUMBER =
      Pattern.compile("RTM(?:IN(?:\\+[0-9]{1,2})?|AX(?:-[0-9]{1,2})?)|[1-9]|[1-5][0-9]|6[0-4]");

  private static final List<String> PROPAGATIONS =
      List.of("private", "rprivate", "shared", "rshared", "slave", "rslave");

  private static final Set<String> IPC_SYSCTLS =
      Set.of(
          "kernel.msgmax",
          "kernel.msgmnb",
          "kernel.msgmni",
          "kernel.sem",
          "kernel.shmall",
          "kernel.shmmax",
          "kernel.shmmni",
          "kernel.shm_rmid_forced");

  private static final Pattern DEVICE_RULE =
      Pattern.compile("[acb] (?:[0-9]+|\\*):(?:[0-9]+|\\*) [rwm]{1,3}");

  private static final List<String> SECURITY_OPTIONS =
      List.of("apparmor", "label", "no-new-privileges", "seccomp", "writable-cgroups");

  private static final Pattern BOOLEAN_PATTERN =
      Pattern.compile("1|t|T|TRUE|true|True|0|f|F|FALSE|false|False");

  private static final Pattern LOCAL_VOLUME_NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]*");
  private static final Pattern RELATIVE_SEGMENT = Pattern.compile("(?:^|/)\\.{1,2}(?:/|$)");
  private static final int MAX_QUOTED_LENGTH = 256;
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");
  private static final Pattern NEGATIVE = Pattern.compile("-[0-9]+");
  private static final String CAPABILITY_PREFIX = "CAP_";
  private static final String SIGNAL_PREFIX = "SIG";
  private static final int MAX_ID_DIGITS = 10;
  private static final int MAX_HOSTNAME_LENGTH = 64;
  private static final long MAX_FILE_OWNER_ID = 0xFFFF_FFFEL;

  private EngineOptionValidator() {}

  private static List<String> splitNames(String... lines) {
    return List.of(String.join(" ", lines).split(" "));
  }

  /**
   * Validates a Linux capability name, with or without the {@code CAP_} prefix. Returns an error
   * message, or empty if the name is valid.
   */
  public static Optional<String> validateCapability(String name) {
    String upper = name.strip().toUpperCase(Locale.ROOT);
    String unprefixed =
        upper.startsWith(CAPABILITY_PREFIX) ? upper.substring(CAPABILITY_PREFIX.length()) : upper;
    return CAPABILITIES.contains(unprefixed)
        ? Optional.empty()
        : Optional.of(
            "'"
                + unprefixed
                + "' is not a valid capability"
                + SpellingSuggester.suggestion(unprefixed, CAPABILITIES));
  }

  /** Validates a ulimit name. Returns an error message, or empty if the name is valid. */
  public static Optional<String> validateUlimit(String name) {
    return ULIMITS.contains(name)
        ? Optional.empty()
        : Optional.of(
            "'" + name + "' is not a valid ulimit" + SpellingSuggester.suggestion(name, ULIMITS));
  }

  /**
   * Checks that a soft limit does not exceed the hard limit, where -1 means unlimited. Returns an
   * error message, or empty if the limits are valid.
   */
  public static Optional<String> validateUlimit(long soft, long hard) {
    return hard != -1 && (soft == -1 || soft > hard)
        ? Optional.of("the soft limit must not exceed the hard limit of " + hard)
        : Optional.empty();
  }

  /**
   * Validates a stop signal given by name or number. Returns an error message, or empty if the
   * signal is valid.
   */
  public static Optional<String> validateStopSignal(String signal) {
    String upper = signal.toUpperCase(Locale.ROOT);
    String unprefixed =
        upper.startsWith(SIGNAL_PREFIX) ? upper.substring(SIGNAL_PREFIX.length()) : upper;
    boolean known =
        signal.isEmpty()
            || SIGNALS.contains(unprefixed)
            || REALTIME_OR_NUMBER.matcher(unprefixed).matches();
    return known
        ? Optional.empty()
        : Optional.of(
            "invalid signal '%s': use a name such as SIGTERM%s"
                .formatted(signal, SpellingSuggester.suggestion(unprefixed, SIGNALS)));
  }

  /**
   * Validates the owner of a secret or config file. The owner must be numeric because the node
   * cannot resolve the image's user and group names. Returns an error message, or empty if the
   * owner is valid.
   */
  public static Optional<String> validateFileOwner(String id) {
    boolean number = DIGITS.matcher(id).matches() && id.length() <= MAX_ID_DIGITS;
    return id.isEmpty() || number && Long.parseLong(id) <= MAX_FILE_OWNER_ID
        ? Optional.empty()
        : Optional.of(
            "invalid file owner '"
                + id
                + "': use a numeric ID, because names can be resolved only inside the image; run"
                + " 'id "
                + (id.isBlank() || DIGITS.matcher(id).matches() ? "NAME" : id)
                + "' in the image to find the ID");
  }

  /**
   * Validates a security option, given as {@code name=value} or as a flag. Returns an error
   * message, or empty if the option is valid.
   */
  public static Optional<String> validateSecurityOption(String option) {
    String[] parts = option.split("[=:]", 2);
    boolean flag = parts[0].equals("no-new-privileges") || parts[0].equals("writable-cgroups");
    boolean valid =
        SECURITY_OPTIONS.contains(parts[0])
            && (parts.length == 1 ? flag : !flag || BOOLEAN_PATTERN.matcher(parts[1]).matches());
    return valid
        ? Optional.empty()
        : Optional.of(
            "'"
                + parts[0]
                + (parts.length == 1 || !flag ? "" : ":" + parts[1])
                + "' is not a valid security option: use a value such as no-new-privileges:true or"
                + " apparmor=PROFILE"
                + SpellingSuggester.suggestion(parts[0], SECURITY_OPTIONS));
  }

  /**
   * Validates {@code user} or {@code user:group}, where each part is a name or a numeric ID.
   * Returns an error message, or empty if the value is valid.
   */
  public static Optional<String> validateUser(String value) {
    for (String part : value.split(":", -1)) {
      boolean tooLarge =
          DIGITS.matcher(part).matches()
              && (part.length() > MAX_ID_DIGITS || Long.parseLong(part) > Integer.MAX_VALUE);
      if (tooLarge || NEGATIVE.matcher(part).matches()) {
        return Optional.of(
            "invalid user or group ID " + part + ": must be between 0 and " + Integer.MAX_VALUE);
      }
    }
    return Optional.empty();
  }

  /**
   * Validates a sysctl name. A container can set only the sysctls of its own namespaces. Returns an
   * error message, or empty if the sysctl is allowed.
   *
   * @param hostNetwork whether the container uses the host's network namespace
   * @param hostIpc whether the container uses the host's IPC namespace
   */
  public static Optional<String> validateSysctl(String name, boolean hostNetwork, boolean hostIpc) {
    String dotted = name.replace('/', '.');
    if (dotted.equals("kernel.hostname")) {
      return Optional.of("'" + name + "' cannot be set as a sysctl; use 'hostname' instead");
    }
    boolean network = dotted.startsWith("net.");
    boolean ipc = IPC_SYSCTLS.contains(dotted) || dotted.startsWith("fs.mqueue.");
    if (network && hostNetwork || ipc && hostIpc) {
      return Optional.of(
          "'"
              + name
              + "' cannot be set by a container that shares the host's "
              + (network ? "network" : "IPC")
              + " namespace; set it on the hosts with sysctl -w");
    }
    return network || ipc || dotted.equals("kernel.domainname")
        ? Optional.empty()
        : Optional.of(
            "'"
                + name
                + "' is a host-wide sysctl and cannot be set per container; remove it and set it on"
                + " the hosts with sysctl -w");
  }

  /** Validates a bind propagation mode. Returns an error message, or empty if the mode is valid. */
  public static Optional<String> validatePropagation(String mode) {
    return mode.isEmpty() || PROPAGATIONS.contains(mode)
        ? Optional.empty()
        : Optional.of(
            "invalid bind propagation '%s': must be one of %s"
                .formatted(mode, String.join(", ", PROPAGATIONS)));
  }

  /** Validates a device cgroup rule. Returns an error message, or empty if the rule is valid. */
  public static Optional<String> validateDeviceRule(String rule) {
    return DEVICE_RULE.matcher(rule).matches()
        ? Optional.empty()
        : Optional.of(
            "'" + rule + "' is not a valid device cgroup rule: use a rule such as \"c 1:3 mr\"");
  }

  /**
   * Checks that a container hostname does not exceed the kernel's length limit (see
   * sethostname(2)). Returns an error message, or empty if the hostname is valid.
   */
  public static Optional<String> validateHostname(String name) {
    return name.length() <= MAX_HOSTNAME_LENGTH
        ? Optional.empty()
        : Optional.of(
            "the hostname '" + name + "' is longer than " + MAX_HOSTNAME_LENGTH + " characters");
  }

  /**
   * Validates the name of a volume, which is empty for an anonymous volume. Returns an error
   * message, or empty if the name is valid.
   *
   * @param local whether the local driver creates the volume; plugins allow more characters
   */
  public static Optional<String> validateVolumeName(String name, boolean local) {
    boolean valid =
        local ? LOCAL_VOLUME_NAME.matcher(name).matches() : !RELATIVE_SEGMENT.matcher(name).find();
    return valid || name.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume name '"
                + ControlCharacters.escape(Strings.truncate(name, MAX_QUOTED_LENGTH))
                + "' must start with a letter or digit and contain only letters, digits, '.', '_' and '-'");
  }

  /** Validates a working directory. Returns an error message, or empty if the path is valid. */
  public static Optional<String> validateWorkingDirectory(String path) {
    return path.isEmpty() || path.startsWith("/")
        ? Optional.empty()
        : Optional.of("the working directory '" + path + "' must start with '/'");
  }

  /**
   * Validates an environment variable, given as {@code NAME} or {@code NAME=value}. Returns an
   * error message, or empty if the variable is valid.
   */
  public static Optional<String> validateEnvVariable(String entry) {
    return entry.isEmpty() || entry.startsWith("=")
        ? Optional.of("an environment variable has no name: use the format NAME=value")
        : Optional.empty();
  }
}
