package dev.skep.controllers.volume;

import dev.skep.api.value.StoredVolume;
import java.util.Map;
import java.util.Optional;

/** Describes an observed volume in the tables of the planners' tests. */
final class StoredVolumes {
  private StoredVolumes() {}

  /**
   * Parses a description: {@code none}, or a kind that a copy ID can follow. The kinds are {@code
   * complete}, {@code incomplete}, {@code nfs} and {@code device}.
   *
   * @param operation the ID that replaces {@code ID} in the copy ID
   */
  static Optional<StoredVolume> parse(String description, Object operation) {
    String[] words = description.split(" ", 2);
    String kind = words[0];
    return kind.equals("none")
        ? Optional.empty()
        : Optional.of(
            new StoredVolume(
                "data",
                Map.of(),
                kind.equals("device") ? Map.of("device", "/srv") : Map.of(),
                !kind.equals("nfs"),
                words.length > 1 ? words[1].replace("ID", operation.toString()) : "",
                kind.equals("incomplete"),
                ""));
  }
}
