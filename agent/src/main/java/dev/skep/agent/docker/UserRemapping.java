package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.IdMapping.Range;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The host IDs of the containers' root user on an engine with {@code userns-remap}. */
record UserRemapping(long uid, long gid) {
  /** The engine appends these IDs to its data root. */
  private static final Pattern DATA_ROOT = Pattern.compile("/(\\d{1,10})\\.(\\d{1,10})$");

  /** A line of subuid(5) or subgid(5). */
  private static final Pattern ENTRY =
      Pattern.compile("(?m)^\\h*([^#:\\s]+):(\\d{1,10}):(\\d{1,10})\\h*$");

  /** The size of the range that useradd(8) and the engine allocate. */
  private static final int DEFAULT_COUNT = 65_536;

  /** A data root has far fewer entries, but a volume can have millions. */
  private static final int MAX_ENTRIES = 1_000;

  /** Returns an engine's remapping, or empty if its containers use the IDs of the host. */
  static Optional<UserRemapping> of(SystemInfo info) {
    Matcher ids = DATA_ROOT.matcher(orEmpty(info.getDockerRootDir()));
    return EngineInfo.hasSecurityOption(info, "userns") && ids.find()
        ? Optional.of(new UserRemapping(Long.parseLong(ids.group(1)), Long.parseLong(ids.group(2))))
        : Optional.empty();
  }

  /**
   * Returns the directory in which a volume that the engine lacks has files under another mapping.
   *
   * @param dataRoot the data root that the engine reports, which includes the current mapping
   */
  static Optional<Path> findHiddenVolume(Path dataRoot, String name) {
    if (!name.matches("\\w[\\w.-]*") || Files.exists(dataRoot.resolve("volumes", name))) {
      return Optional.empty();
    }
    Path base = Path.of(DATA_ROOT.matcher(dataRoot.toString()).replaceFirst(""));
    return Stream.concat(
            Stream.of(base), list(base).filter(it -> DATA_ROOT.matcher(it.toString()).find()))
        .map(root -> root.resolve("volumes", name))
        .filter(volume -> list(volume.resolve("_data")).findAny().isPresent())
        .findFirst();
  }

  /** Returns nothing for a directory that is missing, as it is if the engine is on another host. */
  private static Stream<Path> list(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.limit(MAX_ENTRIES).toList().stream();
    } catch (IOException | UncheckedIOException _) {
      return Stream.empty();
    }
  }

  /** Returns the mapping of all IDs, given the root directory of the engine's host. */
  IdMapping read(Path root) {
    return new IdMapping(
        ranges(root.resolve("etc/subuid"), uid), ranges(root.resolve("etc/subgid"), gid));
  }

  /** Returns all ranges of the account that has a range with the given first ID. */
  private static List<Range> ranges(Path file, long first) {
    List<MatchResult> entries = entries(file);
    return entries.stream()
        .filter(entry -> range(entry).first() == first)
        .findFirst()
        .map(start ->
            entries.stream()
                .filter(entry -> entry.group(1).equals(start.group(1)))
                .map(UserRemapping::range)
                .dropWhile(range -> range.first() != first)
                .toList())
        .orElse(List.of(new Range(first, DEFAULT_COUNT)));
  }

  private static Range range(MatchResult entry) {
    return new Range(Long.parseLong(entry.group(2)), Long.parseLong(entry.group(3)));
  }

  private static List<MatchResult> entries(Path file) {
    try {
      return ENTRY.matcher(Files.readString(file, StandardCharsets.ISO_8859_1)).results().toList();
    } catch (IOException _) {
      // The file was removed after the engine had started.
      return List.of();
    }
  }
}
