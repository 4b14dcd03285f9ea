package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A volume on a simulated engine. Its content is the ground truth, which no planner can see. */
final class SimVolume {
  final String name;

  /** The ID of the copy that created the volume, or empty. */
  final String copy;

  /** The time of its creation, in milliseconds. */
  final long createdAt;

  /** The IDs of the restores that have exchanged this volume's data. */
  final Set<String> exchanges = new HashSet<>();

  boolean incomplete;

  /** The highest leader term of a pass that has written to the volume, or 0. */
  long term;

  /** The highest fencing token of a pass or promotion that has reached the volume, or 0. */
  long token;

  /** The owner label, which the engine sets only when it creates the volume. */
  Map<String, String> labels = Map.of();

  /** The service whose container created the volume or its original, or null if there is none. */
  @Nullable Id creator;

  /** Whether a user created the volume after deleting one, and no restore has filled it since. */
  boolean recreated;

  @Nullable VolumeStamp stamp;

  /** The node that wrote the stamp. A host that joins again is another node. */
  @Nullable Id stampedBy;

  Content content = Content.EMPTY;

  /** The counter that the node increments for each {@link VolumeMark}. */
  long position;

  /** The versions that writes and restores have produced on this volume, by their time. */
  private final NavigableMap<Instant, Content> versions = new TreeMap<>();

  /** The latest standby capture of this volume, or null. */
  @Nullable Round capture;

  /** The rounds that this standby copy holds, newest first. */
  List<Round> rounds = List.of();

  /** A capture of the content of an original, and the time that a copy records for it. */
  record Round(
      Id capture,
      SimVolume original,
      Content content,
      Instant capturedAt,
      @Nullable VolumeMark mark) {
    Round(Id capture, SimVolume original, Content content, Instant capturedAt) {
      this(capture, original, content, capturedAt, null);
    }
  }

  /** Returns the action that takes the files, the counter, and the capture back to this moment. */
  Consumer<Instant> takeImage() {
    Content files = content;
    long counter = position;
    @Nullable Round captured = capture;
    return now -> {
      replace(files, now);
      position = counter;
      capture = captured;
    };
  }

  /** Records a write that a container has acknowledged. */
  void write(Instant now) {
    replace(content.modified(), now);
  }

  /** Replaces the files, as a restore does. That supersedes the earlier writes. */
  void replace(Content files, Instant now) {
    content = files;
    versions.put(now, files);
  }

  /** Returns the time of the last write before a time, unless a copy has it or a later version. */
  Optional<Instant> findWriteMissingFrom(Content copied, Instant before) {
    return Optional.ofNullable(versions.lowerKey(before))
        .filter(last -> versions.tailMap(last).values().stream().noneMatch(copied::includes));
  }

  Optional<Round> round(Id id) {
    return rounds.stream().filter(it -> it.capture().equals(id)).findFirst();
  }

  /** Gives up all rounds but one, as a node does before a pass writes. */
  void keepRound(Optional<Id> keep) {
    rounds = keep.flatMap(this::round).or(() -> rounds.stream().findFirst()).stream().toList();
  }

  /** One version of a volume's files. Versions are compared by identity. */
  static final class Content {
    /** The content of a new volume, and of a transfer that has not finished. */
    static final Content EMPTY = new Content(null, "");

    private final @Nullable Content previous;
    private final String restore;

    private Content(@Nullable Content previous, String restore) {
      this.previous = previous;
      this.restore = restore;
    }

    /** Returns the download of the restore with the given ID, which the repository still has. */
    static Content download(String restore) {
      return new Content(null, restore);
    }

    boolean isDownloadOf(String id) {
      return restore.equals(id);
    }

    /** Returns the content after a container has written to it. */
    private Content modified() {
      return new Content(this, "");
    }

    /** Returns whether this is the given version or a later one. */
    boolean includes(Content other) {
      return this == other || (previous != null && previous.includes(other));
    }

    /** Returns the latest version that both this and another one include, or {@link #EMPTY}. */
    Content commonVersion(Content other) {
      if (other.includes(this)) {
        return this;
      }
      return previous == null ? EMPTY : previous.commonVersion(other);
    }
  }

  /** Creates an empty volume, which is incomplete if it has a copy ID. */
  SimVolume(String name, String copy, long createdAt) {
    this.name = name;
    this.copy = copy;
    this.createdAt = createdAt;
    incomplete = !copy.isEmpty();
  }

  /** Returns what the engine's API shows. */
  StoredVolume inspect() {
    return new StoredVolume(name, labels, Map.of(), true, copy, incomplete, "");
  }
}
