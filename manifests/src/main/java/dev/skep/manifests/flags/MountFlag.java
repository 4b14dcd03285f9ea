package dev.skep.manifests.flags;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.manifests.flags.CsvFields.Field;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.FileMode;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.VolumeSpec;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Parses the value of {@code --mount}, such as {@code type=bind,source=/srv,target=/data,readonly}.
 */
final class MountFlag {
  private Mount mount = Mount.of(Mount.Type.VOLUME, "", "", false);

  private MountFlag() {}

  static Mount parse(String text) throws InvalidValueException {
    if (text.isBlank()) {
      throw new InvalidValueException("value is empty");
    }
    MountFlag flag = new MountFlag();
    for (Field field : CsvFields.of(text)) {
      flag.set(field);
    }
    return flag.validate(text);
  }

  private void set(Field field) throws InvalidValueException {
    String value = field.value();
    switch (field.key()) {
      case "readonly", "ro" -> mount = mount.withReadOnly(field.asBoolean());
      case "volume-nocopy" -> mount = mount.withNoCopy(field.asBoolean());
      default -> {
        if (field.bare()) {
          throw new InvalidValueException(
              "invalid field '" + field.text() + "' must be a key=value pair");
        }
        setValue(field, value);
      }
    }
  }

  private void setValue(Field field, String value) throws InvalidValueException {
    mount =
        switch (field.key()) {
          case "type" -> mount.withType(type(value));
          case "source", "src" -> mount.withSource(value);
          case "target", "dst", "destination" -> mount.withTarget(value);
          case "consistency" -> mount.withConsistency(value.toLowerCase(Locale.ROOT));
          case "bind-propagation" -> mount.withPropagation(propagation(value));
          case "volume-subpath" -> mount.withSubpath(value);
          case "volume-driver" -> mount.withVolumeDriver(value);
          case "volume-label" -> mount.withVolumeLabels(withEntry(mount.volumeLabels(), value));
          case "volume-opt" -> mount.withVolumeOptions(withEntry(mount.volumeOptions(), value));
          case "tmpfs-size" -> mount.withTmpfsSizeBytes(ByteSize.parse(value));
          case "tmpfs-mode" -> mount.withTmpfsMode(FileMode.parse(value));
          case "bind-nonrecursive", "bind-recursive", "image-subpath" ->
              throw new InvalidValueException("'" + field.key() + "' is not supported; remove it");
          default -> throw field.unexpected();
        };
  }

  private static Map<String, String> withEntry(Map<String, String> pairs, String text)
      throws InvalidValueException {
    String[] pair = FlagValues.pair(text);
    Map<String, String> all = new LinkedHashMap<>(pairs);
    all.put(pair[0], pair[1]);
    return all;
  }

  private static Mount.Type type(String value) throws InvalidValueException {
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "bind" -> Mount.Type.BIND;
      case "volume" -> Mount.Type.VOLUME;
      case "tmpfs" -> Mount.Type.TMPFS;
      default ->
          throw new InvalidValueException(
              "mount type must be one of bind, volume, tmpfs, not '" + value + "'");
    };
  }

  private static String propagation(String value) throws InvalidValueException {
    String mode = value.toLowerCase(Locale.ROOT);
    if (!VolumeSpec.PROPAGATIONS.contains(mode)) {
      throw new InvalidValueException("'" + value + "' is not a valid bind propagation mode");
    }
    return mode;
  }

  private Mount validate(String text) throws InvalidValueException {
    if (mount.target().isEmpty()) {
      throw new InvalidValueException("'" + text + "': target is required");
    }
    if (!mount.target().startsWith("/")) {
      throw new InvalidValueException(
          "container path '" + mount.target() + "' must start with '/'");
    }
    boolean volume = mount.noCopy() || !(mount.subpath() + mount.volumeDriver()).isEmpty();
    volume |= !mount.volumeLabels().isEmpty() || !mount.volumeOptions().isEmpty();
    require(!volume, Mount.Type.VOLUME, "volume-*");
    require(mount.propagation().isEmpty(), Mount.Type.BIND, "bind-*");
    require(mount.tmpfsSizeBytes() == 0 && mount.tmpfsMode() == 0, Mount.Type.TMPFS, "tmpfs-*");
    String source = mount.source();
    if (mount.type() == Mount.Type.BIND && !source.startsWith("/")) {
      throw new InvalidValueException(
          "invalid mount path: '" + source + "': the source of a bind mount must be absolute");
    }
    if (mount.type() == Mount.Type.TMPFS && !source.isEmpty()) {
      throw new InvalidValueException(
          "a tmpfs mount cannot have a source; remove source=" + source);
    }
    return mount;
  }

  private void require(boolean unused, Mount.Type owner, String options)
      throws InvalidValueException {
    if (!unused && mount.type() != owner) {
      throw new InvalidValueException(
          "cannot mix '%s' options with mount type '%s'"
              .formatted(options, mount.type().name().toLowerCase(Locale.ROOT)));
    }
  }
}
