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
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The files of a volume's capture for one purpose. {@link CaptureLocks} controls the access.
 *
 * @param path the directory that contains them, next to the volume's data
 */
record CaptureDirectory(Path path) {
  private static final String DATA = "data";

  /** Returns the capture of the volume that has a mount point. It may not exist. */
  static CaptureDirectory of(Path mountpoint, CapturePurpose purpose) {
    return new CaptureDirectory(
        mountpoint.resolveSibling("skep-capture-" + purpose.name().toLowerCase(Locale.ROOT)));
  }

  /** Returns the directory of the captured files. */
  Path data() {
    return path.resolve(DATA);
  }

  /** Returns the state directory of the {@link LocalMirror}. */
  Path mirrorState() {
    return path.resolve("mirror");
  }

  /** Returns the file of the {@link ChangeHistory}, which only a standby's capture has. */
  Path history() {
    return mirrorState().resolve("changes");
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

  /** Fails if a leader with a higher token has used the capture. */
  void requireToken(long token) throws IOException {
    if (token < highestToken()) {
      throw new IOException("a newer leader has taken over the capture");
    }
  }

  /** Locks out the leaders with a lower token. */
  void recordToken(long token) throws IOException {
    requireToken(token);
    if (token > highestToken()) {
      AtomicFile.write(path.resolve("token"), Long.toString(token).getBytes(ISO_8859_1));
    }
  }

  private long highestToken() throws IOException {
    try {
      return Long.parseLong(Files.readString(path.resolve("token")));
    } catch (NoSuchFileException _) {
      return -1;
    }
  }

  /** Deletes the capture if it exists. This needs no free space. */
  void delete(TransferServer server) throws IOException, InterruptedException {
    if (Files.exists(path)) {
      invalidate();
      // The captured files are those of a container, and can have any name and depth.
      try (Sandbox sandbox = server.sandbox(path, true, true)) {
        sandbox.deleteEntries(List.of(DATA));
      }
      AtomicFile.deleteTree(path);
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
