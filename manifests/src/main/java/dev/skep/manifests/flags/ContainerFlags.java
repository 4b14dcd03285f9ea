package dev.skep.manifests.flags;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpec.Ulimit;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.value.ImageName;
import dev.skep.manifests.docker.Capabilities;
import dev.skep.manifests.values.CommandLine;
import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Applies service flags to a container spec. */
record ContainerFlags(FlagValues flags) {
  ContainerSpec applyTo(ContainerSpec current) throws InvalidFlagException {
    ContainerSpecBuilder container = current.toBuilder();
    applyProcessSettings(container, current);
    applyHostSettings(container, current);
    files(container, current);
    applyKernelSettings(container, current);
    container.healthCheck(new HealthFlags(flags).applyTo(current.healthCheck()));
    container.log(logDriver(current.log()));
    return container.build();
  }

  private void applyProcessSettings(ContainerSpecBuilder container, ContainerSpec current)
      throws InvalidFlagException {
    container
        .image(flags.has("image") ? image(flags.text("image", "")) : current.image())
        .command(flags.value("entrypoint", CommandLine::split, current::command))
        .args(flags.value("args", CommandLine::split, current::args))
        .env(
            flags.applyEdits(
                current.env(), "env", ContainerFlags::variable, FlagValues::nameOf, k -> k))
        .user(flags.text("user", current.user()))
        .workingDir(flags.text("workdir", current.workingDir()))
        .init(flags.has("init") ? flags.flag("init") : current.init())
        .tty(flags.flag("tty", current.tty()))
        .readOnly(flags.flag("read-only", current.readOnly()))
        .stopSignal(flags.text("stop-signal", current.stopSignal()));
    if (flags.has("stop-grace-period")) {
      container.stopGracePeriod(
          flags.duration("stop-grace-period", current.effectiveStopGracePeriod()));
    }
  }

  /** Normalizes an image reference to the form in which it is stored. */
  static String image(String text) throws InvalidFlagException {
    try {
      return ImageName.parse(text);
    } catch (IllegalArgumentException e) {
      throw InvalidFlagException.invalid(
          "ContainerSpec: \"" + text + "\" is not a valid repository/tag");
    }
  }

  private static String variable(String text) throws InvalidValueException {
    FlagValues.pair(text);
    return text;
  }

  private void applyHostSettings(ContainerSpecBuilder container, ContainerSpec current)
      throws InvalidFlagException {
    Dns dns = current.dns();
    container
        .hostname(flags.text("hostname", current.hostname()))
        .labels(flags.applyEdits(current.labels(), "container-label"))
        .groups(flags.applyEdits(current.groups(), "group"))
        .extraHosts(hosts(current.extraHosts()))
        .dns(
            new Dns(
                flags.applyEdits(dns.nameservers(), "dns"),
                flags.applyEdits(dns.search(), "dns-search"),
                flags.applyEdits(dns.options(), "dns-option")));
  }

  /**
   * Applies the flags that add or remove {@code /etc/hosts} entries. The model stores entries in
   * hosts file format, with the address first.
   */
  private List<String> hosts(List<String> current) throws InvalidFlagException {
    List<String> entries = new ArrayList<>(current);
    for (HostEntry removed : flags.values("host-rm", text -> HostEntry.parse(text, false))) {
      entries.removeIf(removed::matches);
    }
    for (HostEntry added : flags.added("host", text -> HostEntry.parse(text, true))) {
      String line = added.address + " " + added.name;
      if (!entries.contains(line)) {
        entries.add(line);
      }
    }
    return entries;
  }

  /**
   * A host entry from a flag.
   *
   * @param address the IP address; an empty string matches any address
   */
  private record HostEntry(String name, String address) {
    static HostEntry parse(String text, boolean requireAddress) throws InvalidValueException {
      int equals = text.indexOf('=');
      int end = equals < 0 ? text.indexOf(':') : equals;
      if (requireAddress && (end <= 0 || end == text.length() - 1)) {
        throw new InvalidValueException(
            "bad format for add-host: \"" + text + "\"; use the format NAME:ADDRESS");
      }
      return end < 0
          ? new HostEntry(text, "")
          : new HostEntry(text.substring(0, end), text.substring(end + 1));
    }

    boolean matches(String line) {
      int space = line.indexOf(' ');
      return List.of(line.substring(space + 1).split(" ")).contains(name)
          && (address.isEmpty() || line.substring(0, space).equals(address));
    }
  }

  private void files(ContainerSpecBuilder container, ContainerSpec current)
      throws InvalidFlagException {
    container
        .mounts(mounts(current.mounts()))
        .secrets(files("secret", current.secrets()))
        .configs(files("config", current.configs()));
  }

  /**
   * Applies the mount flags. An added mount replaces an existing mount with the same target. As in
   * Swarm, two added mounts do not replace each other.
   */
  private List<Mount> mounts(List<Mount> current) throws InvalidFlagException {
    List<Mount> added = flags.added("mount", MountFlag::parse);
    Set<String> removedTargets = new HashSet<>(flags.texts("mount-rm"));
    added.forEach(mount -> removedTargets.add(mount.target()));
    List<Mount> mounts = new ArrayList<>(current);
    mounts.removeIf(mount -> removedTargets.contains(mount.target()));
    mounts.addAll(added);
    return mounts;
  }

  /**
   * Applies the secret or config flags. A secret can be mounted at several targets, and removing it
   * removes all of them.
   */
  private List<FileReference> files(String kind, List<FileReference> current)
      throws InvalidFlagException {
    List<FileReference> files = new ArrayList<>(current);
    files.removeIf(file -> flags.texts(kind + "-rm").contains(file.name()));
    for (FileReference added : flags.added(kind, FileFlag::parse)) {
      files.removeIf(file -> isSameFile(file, added));
      files.add(added);
    }
    return files;
  }

  /**
   * Returns whether two references have the same name and target. Adding such a reference again
   * picks up the secret's current content.
   */
  private static boolean isSameFile(FileReference file, FileReference added) {
    return file.name().equals(added.name()) && file.target().equals(added.target());
  }

  private void applyKernelSettings(ContainerSpecBuilder container, ContainerSpec current)
      throws InvalidFlagException {
    applyCapabilities(container, current);
    container
        .sysctls(flags.applyEdits(current.sysctls(), "sysctl"))
        .ulimits(
            flags.applyEdits(
                current.ulimits(), "ulimit", ContainerFlags::ulimit, Ulimit::name, name -> name));
    if (flags.has("oom-score-adj")) {
      int score = flags.value("oom-score-adj", ContainerFlags::score, () -> 0);
      container.engine(current.engine().withOomScoreAdj(score));
    }
  }

  private static int score(String text) throws InvalidValueException {
    boolean negative = text.startsWith("-");
    int score =
        (int) FlagValues.parseUnsigned(negative ? text.substring(1) : text, Integer.MAX_VALUE);
    return negative ? -score : score;
  }

  /**
   * Applies the capability flags. As in Swarm, adding a capability removes it from the drop list,
   * and vice versa.
   */
  private void applyCapabilities(ContainerSpecBuilder container, ContainerSpec current)
      throws InvalidFlagException {
    Capabilities desired = Capabilities.of(flags.texts("cap-add"), flags.texts("cap-drop"));
    List<String> add = new ArrayList<>(current.capabilitiesAdd());
    add.removeAll(desired.drop());
    add.addAll(desired.add());
    List<String> drop = new ArrayList<>(current.capabilitiesDrop());
    drop.removeAll(desired.add());
    drop.addAll(desired.drop());
    Capabilities merged = Capabilities.of(add, drop);
    container.capabilitiesAdd(merged.add()).capabilitiesDrop(merged.drop());
  }

  /** Parses {@code NAME=SOFT[:HARD]}. A limit of -1 means unlimited. */
  private static Ulimit ulimit(String text) throws InvalidValueException {
    String[] pair = FlagValues.pair(text);
    String[] limits = pair[1].split(":", 2);
    long soft = limit(text, limits[0]);
    long hard = limits.length == 1 ? soft : limit(text, limits[1]);
    if (hard != -1 && (soft > hard || soft == -1)) {
      throw new InvalidValueException(
          "ulimit soft limit must be less than or equal to hard limit: " + text);
    }
    return new Ulimit(pair[0], soft, hard);
  }

  private static long limit(String argument, String text) throws InvalidValueException {
    try {
      return text.equals("-1") ? -1 : FlagValues.parseUnsigned(text, Long.MAX_VALUE);
    } catch (InvalidValueException e) {
      throw new InvalidValueException(
          "invalid ulimit argument: " + argument + "; use a value such as nofile=1024");
    }
  }

  private @Nullable LogDriver logDriver(@Nullable LogDriver current) throws InvalidFlagException {
    Optional<String> driver = flags.text("log-driver");
    if (driver.isEmpty() && !flags.has("log-opt")) {
      return current;
    }
    String name = driver.orElse(current == null ? "" : current.name());
    Map<String, String> options = new LinkedHashMap<>();
    if (driver.isEmpty() && current != null) {
      options.putAll(current.options());
    }
    for (String[] option : flags.values("log-opt", FlagValues::pair)) {
      options.put(option[0], option[1]);
    }
    if (name.isEmpty() && !options.isEmpty()) {
      throw InvalidFlagException.invalid("--log-opt requires --log-driver");
    }
    return name.isEmpty() ? null : new LogDriver(name, options);
  }
}
