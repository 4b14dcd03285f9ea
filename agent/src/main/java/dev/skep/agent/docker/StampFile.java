package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.transfer.VolumeLocator;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the stamp of a local volume next to its data directory. Containers do not see the file,
 * and the engine deletes it with the volume.
 *
 * <p>The Engine API has no equivalent. Labels cannot be added to an existing volume, and some
 * versions derive {@code CreatedAt} from a time that changes with the data.
 */
final class StampFile {
  static final String NAME = VolumeLocator.STAMP_FILE;

  private static final String DATA_DIRECTORY = "/_data";
  private static final int MAX_BYTES = 2_048;
  private static final Pattern FORMAT =
      Pattern.compile("(\\S+) (\\d{1,18}) (bound|outdated) (.*)\n");

  private StampFile() {}

  /** Returns the directory that has the stamp, or empty if the volume cannot have one. */
  static Optional<String> directoryOf(Entry volume) {
    String data = orEmpty(volume.mountpoint());
    return volume.isLocal() && data.endsWith("/" + volume.name() + DATA_DIRECTORY)
        ? Optional.of(data.substring(0, data.length() - DATA_DIRECTORY.length()))
        : Optional.empty();
  }

  /** Returns the stamp of a volume on this host. */
  static Optional<VolumeStamp> read(Entry volume) throws RuntimeFailure.Rejected {
    Optional<String> directory = directoryOf(volume);
    if (directory.isEmpty()) {
      return Optional.empty();
    }
    try (InputStream file = Files.newInputStream(Path.of(directory.get(), NAME))) {
      return parse(file);
    } catch (NoSuchFileException | AccessDeniedException _) {
      // A daemon that cannot read the directory cannot have written a stamp either.
      return Optional.empty();
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected(
          "cannot read the stamp of volume " + volume.name() + ": " + e, e);
    }
  }

  /** Returns the stamp in the content of a file, or empty if the content is invalid. */
  static Optional<VolumeStamp> parse(InputStream content) throws IOException {
    Matcher fields =
        FORMAT.matcher(new String(content.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
    return fields.matches()
        ? Id.tryParse(fields.group(1))
            .map(id ->
                new VolumeStamp(
                    id,
                    Long.parseLong(fields.group(2)),
                    fields.group(4),
                    fields.group(3).equals("bound")))
        : Optional.empty();
  }

  /** Replaces the stamp of a volume on this host. */
  static void write(Entry volume, VolumeStamp stamp) throws RuntimeFailure.Rejected {
    String directory =
        directoryOf(volume)
            .orElseThrow(
                () -> new RuntimeFailure.Rejected("the engine stores it in an unknown layout"));
    String content =
        stamp.volume()
            + " "
            + stamp.generation()
            + (stamp.bound() ? " bound " : " outdated ")
            + stamp.hostname()
            + "\n";
    try {
      AtomicFile.write(Path.of(directory, NAME), content.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected("cannot write its stamp: " + e, e);
    }
  }
}
