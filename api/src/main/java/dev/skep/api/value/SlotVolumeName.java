package dev.skep.api.value;

import dev.skep.api.Id;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a <em>slot volume</em>, which holds a kept anonymous volume or image {@code VOLUME}
 * for all tasks of a slot. An example is {@code shop_db.1.data-k2j4h1.9x7c0a3mq5tz}.
 *
 * <p>The name includes the task that created the volume, so a slot that starts over never finds an
 * earlier volume in its way. It includes the service's ID, so a new service with the same name
 * starts with new volumes. Volumes on nodes have these names, so the format must not change.
 *
 * @param service the service's name
 * @param slot the slot number, or the node ID of a global service's slot
 * @param mount identifies the path in the container
 * @param serviceTag the end of the service's ID
 * @param taskTag the end of the ID of the task that created the volume
 */
public record SlotVolumeName(
    String service, String slot, String mount, String serviceTag, String taskTag) {
  private static final int TAG_LENGTH = 6;
  private static final int MAX_DIRECTORY_LENGTH = 24;
  private static final Pattern FORMAT =
      Pattern.compile("(.+)\\.([0-9a-z]+)\\.(\\w*-[0-9a-z]{6})\\.([0-9a-z]{6})([0-9a-z]{6})");

  /** Returns the name of the volume that a task creates for a normalized path. */
  public static SlotVolumeName of(String name, Id service, SlotKey slot, Id task, String path) {
    return new SlotVolumeName(name, textOf(slot), mountOf(path), tagOf(service), tagOf(task));
  }

  /** Returns the parts of a volume's name, or empty if it is not that of a slot volume. */
  public static Optional<SlotVolumeName> parse(String name) {
    int dot = name.length() - 2 * TAG_LENGTH - 1;
    if (dot < 0 || name.charAt(dot) != '.') {
      return Optional.empty();
    }
    Matcher parts = FORMAT.matcher(name);
    return parts.matches()
        ? Optional.of(
            new SlotVolumeName(
                parts.group(1), parts.group(2), parts.group(3), parts.group(4), parts.group(5)))
        : Optional.empty();
  }

  /** Returns a key that all volumes of a slot have in common. */
  public static String ownerOf(String name, Id service, SlotKey slot) {
    return name + "." + textOf(slot) + "." + tagOf(service);
  }

  /** Returns the {@linkplain #ownerOf key of the volume's slot}. */
  public String owner() {
    return service + "." + slot + "." + serviceTag;
  }

  /** Returns the volume's slot, or empty if the name has no valid one. */
  public Optional<SlotKey> slotKey() {
    return slot.matches("[0-9]{1,9}")
        ? Optional.of(SlotKey.numbered(Integer.parseInt(slot)))
        : Id.tryParse(slot).map(SlotKey::forNode);
  }

  /** Returns whether the volume belongs to a normalized path in the container. */
  public boolean isFor(String path) {
    return mount.equals(mountOf(path));
  }

  public boolean belongsTo(Id serviceId) {
    return serviceTag.equals(tagOf(serviceId));
  }

  public boolean wasCreatedBy(Id task) {
    return taskTag.equals(tagOf(task));
  }

  private static String textOf(SlotKey slot) {
    return String.valueOf(slot.isNode() ? slot.node() : slot.number());
  }

  private static String mountOf(String path) {
    String directory = path.substring(path.lastIndexOf('/') + 1).replaceAll("\\W", "_");
    return directory.substring(0, Math.min(directory.length(), MAX_DIRECTORY_LENGTH))
        + "-"
        + tagOf(Id.derive(new Id(0, 0), path));
  }

  private static String tagOf(Id id) {
    String text = id.toString();
    return text.substring(text.length() - TAG_LENGTH);
  }

  /** Returns the volume's name on the Docker Engine. */
  @Override
  public String toString() {
    return service + "." + slot + "." + mount + "." + serviceTag + taskTag;
  }
}
