package dev.skep.manifests.flags;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.manifests.flags.CsvFields.Field;
import dev.skep.manifests.values.FileMode;
import dev.skep.manifests.values.InvalidValueException;

/**
 * Parses the value of {@code --secret} or {@code --config}: either {@code NAME} or {@code
 * source=NAME,target=PATH,mode=0400}. The reference is resolved to the current version of the
 * secret or config when the request is admitted.
 */
final class FileFlag {
  private static final int DEFAULT_MODE = 0444;

  private FileFlag() {}

  static FileReference parse(String text) throws InvalidValueException {
    String source = "";
    String target = "";
    String uid = "0";
    String gid = "0";
    int mode = DEFAULT_MODE;
    if (!text.contains("=") && !text.contains(",")) {
      source = text;
    } else {
      for (Field field : CsvFields.of(text)) {
        switch (field.key()) {
          case "source", "src" -> source = field.value();
          case "target" -> target = field.value();
          case "uid" -> uid = field.value();
          case "gid" -> gid = field.value();
          case "mode" -> mode = FileMode.parse(field.value());
          default -> throw new InvalidValueException("invalid field in request: " + field.key());
        }
      }
    }
    if (source.isEmpty()) {
      throw new InvalidValueException("'" + text + "': source is required");
    }
    return new FileReference(
        source, null, "", target.isEmpty() ? source : target, uid, gid, mode, "");
  }
}
