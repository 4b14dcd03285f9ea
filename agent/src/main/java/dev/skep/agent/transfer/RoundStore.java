package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.codec.ApiCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rounds of a standby copy: at most one in its data directory, and one in a sibling directory.
 *
 * <p>A directory holds a round if it has a label whose {@link TreeFingerprint} matches. A label is
 * written after the files are on disk, and its removal is on disk before they change. It names the
 * inode of its directory, so a rename needs no change to it.
 *
 * <p>Only the writer of the copy may call methods other than {@link #list}, {@link #isSpare}, and
 * {@link #recordCommit}.
 */
final class RoundStore {
  /** The directory next to the data that keeps a round while a pass writes the next one. */
  static final String SIBLING = "skep-round";

  /** The name of the sibling while it takes the place of the data directory. */
  static final String PROMOTED = "skep-round-promoted";

  /** The file next to the data that has the labels. It exists before the sibling does. */
  static final String LABELS = "skep-rounds.json";

  /** The file next to the data that has the ID of a round that the leader has committed. */
  static final String COMMITTED = "skep-round-committed";

  /**
   * The file next to the data that exists from the start of a pass until one has verified the data.
   * A missing label does not show this, because the verified copy of a move has none either.
   */
  private static final String UNFINISHED = "skep-unfinished";

  /** A directory that the node can delete, because nothing relies on its files. */
  enum Spare {
    /** The sibling, if it has no round, or the data directory has a later, committed one. */
    SIBLING(RoundStore.SIBLING),
    /** The files of the data directory, if no pass has verified them. */
    UNFINISHED_DATA(UNFINISHED);

    private final String evidence;

    Spare(String evidence) {
      this.evidence = evidence;
    }

    /** Returns the name of a file next to the data, without which there is nothing to delete. */
    String evidence() {
      return evidence;
    }
  }

  private final Path data;
  private final Path sibling;
  private final Path promoted;
  private final Path labelFile;
  private final String copy;
  private final Directories directories;

  /** The operations that read or write all files of a directory. */
  interface Directories {
    TreeFingerprint fingerprint(Path directory) throws IOException, InterruptedException;

    /** Makes the target, which may not exist, identical to the source and flushes it to disk. */
    void mirror(Path source, Path target) throws IOException, InterruptedException;

    /** Deletes the target of a mirror. */
    void delete(Path directory) throws IOException, InterruptedException;

    /** Deletes the files of a directory, and keeps the directory. */
    void clear(Path directory) throws IOException, InterruptedException;

    /** Fails unless the disk has room for a number of bytes. */
    void requireSpace(long bytes) throws IOException;
  }

  /** The content of the file, with the newest label first. */
  record Labels(String copy, List<Label> labels) {}

  record Label(long inode, String fingerprint, HeldRound round) {}

  private record Labeled(Path directory, Label label) {
    boolean is(@Nullable Id capture) {
      return label.round().capture().equals(capture);
    }
  }

  RoundStore(Path data, String copy, Directories directories) {
    this.data = data;
    this.sibling = data.resolveSibling(SIBLING);
    this.promoted = data.resolveSibling(PROMOTED);
    this.labelFile = data.resolveSibling(LABELS);
    this.copy = copy;
    this.directories = directories;
  }

  /** Returns the rounds that are intact, newest first. A pass can run at the same time. */
  List<HeldRound> list() throws IOException, InterruptedException {
    while (true) {
      List<Labeled> labeled = labeled();
      Map<Id, HeldRound> rounds = new LinkedHashMap<>();
      for (Labeled state : labeled) {
        if (isIntact(state)) {
          rounds.putIfAbsent(state.label().round().capture(), state.label().round());
        }
      }
      if (labeled.equals(labeled())) {
        return List.copyOf(rounds.values());
      }
    }
  }

  /**
   * Frees the data directory for a pass, after it has moved the round to keep out of it.
   *
   * @param keep the round to keep. If the copy does not hold it, the newest one is kept.
   * @param listing a file that lists the data directory
   * @param growth the number of bytes by which the pass makes the data directory grow
   * @param isRound whether the result is a round, which the sibling must be able to hold later
   * @return whether the data directory had an intact round. Otherwise, a crash may have kept a
   *     write to a file and lost its ctime.
   */
  boolean prepareForPass(@Nullable Id keep, Path listing, long growth, boolean isRound)
      throws IOException, InterruptedException {
    boolean intact = freeData(keep, listing, growth, isRound);
    Files.write(data.resolveSibling(UNFINISHED), new byte[0]);
    return intact;
  }

  /** Records durably that the data directory is no longer spare. */
  void finishPass() throws IOException {
    Path marker = data.resolveSibling(UNFINISHED);
    if (Files.deleteIfExists(marker)) {
      AtomicFile.syncParent(marker);
    }
  }

  private boolean freeData(@Nullable Id keep, Path listing, long growth, boolean isRound)
      throws IOException, InterruptedException {
    List<Labeled> labeled = labeled();
    if (!isRound && labeled.stream().noneMatch(state -> state.directory().equals(data))) {
      directories.requireSpace(growth);
      return false;
    }
    TreeFingerprint current = TreeFingerprint.of(listing);
    TreeFingerprint other =
        Files.exists(sibling) ? directories.fingerprint(sibling) : new TreeFingerprint("", 0);
    List<Labeled> intact =
        labeled.stream()
            .filter(state ->
                state
                    .label()
                    .fingerprint()
                    .equals((state.directory().equals(data) ? current : other).digest()))
            .sorted(Comparator.comparing(state -> !state.is(keep)))
            .toList();
    Optional<Labeled> kept = intact.stream().findFirst();
    boolean mirrors = kept.filter(state -> state.directory().equals(data)).isPresent();
    long mirrored = mirrors ? current.usedBytes() - other.usedBytes() : 0;
    long later = isRound ? current.usedBytes() + growth - other.usedBytes() : 0;
    directories.requireSpace(Math.max(mirrored, growth + Math.max(0, Math.max(mirrored, later))));
    if (mirrors) {
      setAside(kept.orElseThrow().label());
    } else if (!labeled.isEmpty()) {
      write(kept.map(Labeled::label).stream().toList());
    }
    return intact.stream().anyMatch(state -> state.directory().equals(data));
  }

  private void setAside(Label label) throws IOException, InterruptedException {
    write(List.of(label));
    directories.mirror(data, sibling);
    if (!isIntact(new Labeled(data, label))) {
      throw changedByAnotherProcess();
    }
    String fingerprint = directories.fingerprint(sibling).digest();
    write(List.of(new Label(inodeOf(sibling), fingerprint, label.round())));
  }

  static IOException changedByAnotherProcess() {
    return new IOException(
        "another process is changing the standby copy; stop the containers that mount it");
  }

  /**
   * Records that the data directory, which must be verified and on disk, holds a round.
   *
   * @param listing the file with the list that was verified
   */
  void label(HeldRound round, Path listing) throws IOException {
    finishPass();
    Label label = new Label(inodeOf(data), TreeFingerprint.of(listing).digest(), round);
    write(Stream.concat(Stream.of(label), labeled().stream().map(Labeled::label)).toList());
  }

  /**
   * Returns the content of a {@link #LABELS} file for any volume that takes over the data
   * directory, which must be on disk.
   */
  byte[] describe(HeldRound round) throws IOException, InterruptedException {
    return encode(List.of(new Label(inodeOf(data), directories.fingerprint(data).digest(), round)));
  }

  /**
   * Makes a round the content of the data directory. The copy keeps its other round.
   *
   * @param changed whether to accept changed files if no directory has the intact round
   */
  void promote(Id round, boolean changed) throws IOException, InterruptedException {
    List<Labeled> candidates =
        labeled().stream()
            .filter(state -> state.is(round))
            .sorted(Comparator.comparing(state -> !state.directory().equals(data)))
            .toList();
    for (Labeled state : candidates) {
      if (isIntact(state) || (changed && state.equals(candidates.getLast()))) {
        finishPass();
        if (state.directory().equals(sibling)) {
          AtomicFile.rename(sibling, promoted);
          finishPromotion();
        }
        return;
      }
    }
    throw new IOException(
        candidates.isEmpty()
            ? "its standby copy does not hold round " + round
            : "its standby copy was changed after round %s, for example by a container that mounted it"
                .formatted(round));
  }

  /** Completes an interrupted promotion. A writer must call this before anything else. */
  void finishPromotion() throws IOException {
    if (Files.exists(promoted)) {
      if (Files.exists(data) && !Files.exists(sibling)) {
        AtomicFile.rename(data, sibling);
      }
      AtomicFile.rename(promoted, data);
    }
  }

  /** Records that the leader has committed a round. Losing this record only keeps a spare state. */
  void recordCommit(Id round) throws IOException {
    AtomicFile.writeWithoutSync(data.resolveSibling(COMMITTED), round.toString().getBytes(UTF_8));
  }

  /** Returns whether the records mark a directory as spare. It reads none of the copy's files. */
  boolean isSpare(Spare part) throws IOException {
    if (Files.exists(promoted) || !Files.exists(data.resolveSibling(part.evidence()))) {
      return false;
    }
    List<Labeled> labeled = labeled();
    return switch (part) {
      case UNFINISHED_DATA -> labeled.stream().noneMatch(state -> state.directory().equals(data));
      case SIBLING ->
          !labeled.isEmpty()
              && labeled.getFirst().directory().equals(data)
              && (labeled.size() == 1 || labeled.getFirst().is(committed()));
    };
  }

  /** Returns whether a directory is spare, and the round that replaces it is intact. */
  boolean canDelete(Spare part) throws IOException, InterruptedException {
    return isSpare(part) && (part == Spare.UNFINISHED_DATA || isIntact(labeled().getFirst()));
  }

  /** Deletes a directory for which {@link #canDelete} is true. This needs no free space. */
  void delete(Spare part) throws IOException, InterruptedException {
    if (part == Spare.UNFINISHED_DATA) {
      directories.clear(data);
      finishPass();
      return;
    }
    Label kept = labeled().getFirst().label();
    try {
      write(List.of(kept));
    } catch (IOException _) {
      // The disk is full. A deletion changes the fingerprint, which invalidates the other label.
    }
    directories.delete(sibling);
  }

  private @Nullable Id committed() throws IOException {
    try {
      byte[] content = Files.readAllBytes(data.resolveSibling(COMMITTED));
      return Id.tryParse(new String(content, UTF_8)).orElse(null);
    } catch (NoSuchFileException _) {
      return null;
    }
  }

  private boolean isIntact(Labeled state) throws IOException, InterruptedException {
    return directories.fingerprint(state.directory()).digest().equals(state.label().fingerprint());
  }

  /** Returns the directories that have a label, newest first. */
  private List<Labeled> labeled() throws IOException {
    List<Labeled> labeled = new ArrayList<>();
    for (Label label : read()) {
      for (Path directory : List.of(data, sibling, promoted)) {
        if (Files.exists(directory) && inodeOf(directory) == label.inode()) {
          labeled.add(new Labeled(directory, label));
        }
      }
    }
    return labeled;
  }

  private List<Label> read() throws IOException {
    try {
      String json = new String(Files.readAllBytes(labelFile), UTF_8);
      Labels stored = ApiCodec.decode(json, Labels.class);
      return copy.equals(stored.copy()) ? stored.labels() : List.of();
    } catch (NoSuchFileException | IllegalArgumentException _) {
      return List.of();
    }
  }

  private void write(List<Label> labels) throws IOException {
    AtomicFile.write(labelFile, encode(labels));
  }

  private byte[] encode(List<Label> labels) {
    return ApiCodec.encode(new Labels(copy, labels)).getBytes(UTF_8);
  }

  private static long inodeOf(Path directory) throws IOException {
    return (Long) Objects.requireNonNull(Files.getAttribute(directory, "unix:ino", NOFOLLOW_LINKS));
  }
}
