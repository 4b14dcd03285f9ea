package dev.skep.manifests.values;

import dev.skep.api.engine.SpellingSuggester;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A tmpfs mount in short syntax, such as {@code /run:size=64m,mode=1777,exec}. It accepts the same
 * options as {@code docker run --tmpfs}.
 *
 * @param target the mount path in the container
 * @param readOnly whether the mount is read-only
 * @param sizeBytes the size in bytes, or 0 if the size is unspecified or a percentage
 * @param mode the permission bits of the root directory, or 0 if unspecified
 * @param options the remaining mount(8) options in their original order, for example {@code exec}
 *     or {@code uid=1000}
 */
public record TmpfsSpec(
    String target, boolean readOnly, long sizeBytes, int mode, List<String> options) {
  private static final Set<String> FLAGS =
      Set.of(
          "exec",
          "noexec",
          "suid",
          "nosuid",
          "dev",
          "nodev",
          "sync",
          "async",
          "dirsync",
          "mand",
          "nomand",
          "atime",
          "noatime",
          "diratime",
          "nodiratime",
          "relatime",
          "norelatime",
          "strictatime",
          "nostrictatime",
          "private",
          "rprivate",
          "shared",
          "rshared",
          "slave",
          "rslave",
          "unbindable",
          "runbindable");

  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,10}");
  private static final Pattern AMOUNT = Pattern.compile("[0-9]{1,18}[kKmMgG]?");
  private static final Pattern PERCENTAGE = Pattern.compile("[0-9]{1,3}%");

  public TmpfsSpec {
    options = List.copyOf(options);
  }

  /**
   * Parses a tmpfs mount in short syntax.
   *
   * @throws InvalidValueException if an option is unknown or has an invalid value
   */
  public static TmpfsSpec parse(String text) throws InvalidValueException {
    int colon = text.indexOf(':');
    String target = colon < 0 ? text : text.substring(0, colon);
    boolean readOnly = false;
    long size = 0;
    int mode = 0;
    List<String> others = new ArrayList<>();
    for (String option : colon < 0 ? new String[0] : text.substring(colon + 1).split(",")) {
      int equals = option.indexOf('=');
      String name = equals < 0 ? option : option.substring(0, equals);
      String value = equals < 0 ? "" : option.substring(equals + 1);
      switch (name) {
        case "", "defaults" -> {}
        case "ro", "rw" -> readOnly = name.equals("ro");
        case "mode" -> mode = FileMode.parse(value);
        case "size" -> {
          boolean percentage = PERCENTAGE.matcher(value).matches();
          size = percentage ? 0 : ByteSize.parse(value);
          others.removeIf(other -> other.startsWith("size="));
          if (percentage) {
            others.add(option);
          }
        }
        default -> others.add(validateOption(option, name, value));
      }
    }
    return new TmpfsSpec(target, readOnly, size, mode, others);
  }

  private static String validateOption(String option, String name, String value)
      throws InvalidValueException {
    boolean known =
        switch (name) {
          case "uid", "gid" -> NUMBER.matcher(value).matches();
          case "nr_inodes", "nr_blocks" -> AMOUNT.matcher(value).matches();
          case "mpol" -> !value.isEmpty();
          default -> FLAGS.contains(option);
        };
    if (known) {
      return option;
    }
    throw new InvalidValueException(
        switch (name) {
          case "uid", "gid" ->
              "'"
                  + option
                  + "': the owner of a tmpfs must be a numeric ID, because names can be resolved"
                  + " only inside the image";
          case "nr_inodes", "nr_blocks" ->
              "'" + option + "' does not have a valid number; use a value such as 10k";
          default -> {
            String suggestion = SpellingSuggester.suggestion(name, FLAGS);
            yield "'"
                + option
                + "' is not a tmpfs option"
                + (suggestion.isEmpty()
                    ? "; valid options are size, mode, uid, gid, nr_inodes, nr_blocks, mpol, ro and"
                        + " mount(8) flags such as exec or noatime"
                    : suggestion);
          }
        });
  }
}
