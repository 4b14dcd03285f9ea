package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.CapturePurpose;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import java.util.Optional;

/**
 * The files of a volume's capture for one purpose. {@link CaptureLocks} controls the access.
 *
 * @param path the directory that contains them, next to the volume's data
 */
record CaptureDirectory(Path path) {
  /** Returns the capture of the volume that has a mount point. It may not exist. */
  static CaptureDirectory of(Path mountpoint, CapturePurpose purpose) {
    return new CaptureDirectory(
        mountpoint.resolveSibling("skep-capture-" + purpose.name().toLowerCase(Locale.ROOT)));
  }

  /** Returns the directory of the captured files. */
  Path data() {
    return path.resolve("data");
  }

  /** Returns the state directory of the {@link LocalMirror}. */
  Path mirrorState() {
    return path.resolve("mirror");
  }

  private Path idFile() {
    return path.resolve("id");
  }

  /** Returns the ID of the capture, or empty unless it is complete, consistent, and on disk. */
  Optional<Id> id() throws IOException {
    try {
      return Id.tryParse(Files.readString(idFile(), ISO_8859_1));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /** Creates the directory if necessary. With userns-remap, a mount must be able to pass it. */
  void create() throws IOException {
    if (!Files.exists(path)) {
      Files.createDirectory(
          path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx--x--x")));
    }
  }

  /** Removes the ID durably. This must precede any change of the captured files. */
  void invalidate() throws IOException {
    if (Files.deleteIfExists(idFile())) {
      AtomicFile.syncDirectory(path);
    }
  }

  /** Records the ID, after the captured files have been flushed. */
  void validate(Id id) throws IOException {
    AtomicFile.write(idFile(), id.toString().getBytes(ISO_8859_1));
  }
}
