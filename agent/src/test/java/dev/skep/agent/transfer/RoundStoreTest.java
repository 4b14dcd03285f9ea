package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Interrupts the operations on a copy between any two steps. Each directory has one file with the
 * number of its round. Its fingerprint never changes, as after a power loss that has kept a write
 * and lost its ctime, so only the labels protect the rounds.
 */
class RoundStoreTest implements RoundStore.Directories {
  @TempDir private Path directory;
  private Path data;
  private Path listing;
  private RoundStore store;
  private int stepsUntilCrash = -1;
  private boolean changesDuringMirror;
  private boolean changed;

  private static final class Crash extends IOException {
    private static final long serialVersionUID = 1L;
  }

  @BeforeEach
  void createCopyWithTwoRounds() throws Exception {
    data = Files.createDirectory(Files.createTempDirectory(directory, "volume").resolve("_data"));
    listing = Files.createFile(data.resolveSibling("listing"));
    store = new RoundStore(data, "copy", this);
    receive(1, 1);
    receive(2, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void keptRoundSurvivesACrashAtEveryStepOfARound(int keep) throws Exception {
    for (int steps = 0; ; steps++) {
      createCopyWithTwoRounds();
      stepsUntilCrash = steps;
      try {
        receive(3, keep);
        assertThat(steps).isGreaterThan(3);
        return;
      } catch (Crash _) {
        assertThat(store.list()).contains(round(keep));
        for (HeldRound held : store.list()) {
          assertPromotes((int) held.capture().low());
        }
        receive(3, keep);
        assertThat(store.list()).containsExactly(round(3), round(keep));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void interruptedPromotionLosesNoRound(boolean dataIsRenamed) throws Exception {
    Path sibling = data.resolveSibling(RoundStore.SIBLING);
    Files.move(sibling, data.resolveSibling(RoundStore.PROMOTED));
    if (dataIsRenamed) {
      Files.move(data, sibling);
    }

    assertThat(store.list()).containsExactly(round(2), round(1));
    store.finishPromotion();
    assertPromotes(1);
    assertPromotes(2);
  }

  @Test
  void roundThatChangesDuringTheMirrorIsNotLabeledInTheSibling() throws Exception {
    changesDuringMirror = true;

    assertThatThrownBy(() -> receive(3, 2)).hasMessageContaining("another process");
    assertThat(store.list()).isEmpty();
  }

  @Test
  void labelsOfAnotherCopyAreIgnored() throws Exception {
    assertThat(new RoundStore(data, "other", this).list()).isEmpty();
  }

  @Test
  void earlierRoundIsSpareOnlyAfterTheLaterOneIsCommitted() throws Exception {
    store.recordCommit(round(1).capture());
    deleteSpare();
    assertThat(store.list()).containsExactly(round(2), round(1));

    store.recordCommit(round(2).capture());
    deleteSpare();
    assertThat(store.list()).containsExactly(round(2));
    assertThat(data.resolveSibling(RoundStore.SIBLING)).doesNotExist();

    receive(3, 2);
    assertThat(store.list()).containsExactly(round(3), round(2));
  }

  @Test
  void otherRoundIsNotSpareIfItIsLaterOrTheCommittedOneHasChanged() throws Exception {
    store.recordCommit(round(2).capture());
    changed = true;
    assertThat(store.canDelete(RoundStore.Spare.SIBLING)).isFalse();

    changed = false;
    store.recordCommit(round(1).capture());
    assertPromotes(1);
    assertThat(store.canDelete(RoundStore.Spare.SIBLING)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void committedRoundSurvivesTheDeletionOfSpareFilesAtEveryStep(int committed) throws Exception {
    for (int steps = 0; stepsUntilCrash < 0; steps++) {
      createCopyWithTwoRounds();
      store.recordCommit(round(committed).capture());
      stepsUntilCrash = steps;
      try {
        receive(3, committed);
      } catch (Crash _) {
        deleteSpare();
        assertPromotes(committed);
        deleteSpare();
        assertThat(data.resolve("file")).hasContent(Integer.toString(committed));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dataOfAMoveIsSpareUntilItIsVerified(boolean verified) throws Exception {
    store.prepareForPass(round(2).capture(), listing, 0, false);
    write(data, "moved");
    if (verified) {
      store.finishPass();
    }

    deleteSpare();

    assertThat(Files.exists(data.resolve("file"))).isEqualTo(verified);
    assertThat(store.list()).containsExactly(round(2));
  }

  private void deleteSpare() throws Exception {
    for (RoundStore.Spare part : RoundStore.Spare.values()) {
      if (store.canDelete(part)) {
        store.delete(part);
      }
    }
  }

  private void receive(int number, int keep) throws Exception {
    store.prepareForPass(round(keep).capture(), listing, 0, true);
    write(data, Integer.toString(number));
    store.label(round(number), listing);
  }

  private void assertPromotes(int number) throws Exception {
    store.promote(round(number).capture(), false);
    assertThat(data.resolve("file")).hasContent(Integer.toString(number));
  }

  private static HeldRound round(int number) {
    return new HeldRound(new Id(0, number), Instant.ofEpochSecond(number));
  }

  private void write(Path target, String content) throws IOException {
    step();
    Files.writeString(Files.createDirectories(target).resolve("file"), "partial");
    step();
    Files.writeString(target.resolve("file"), content);
    step();
  }

  private void step() throws Crash {
    if (stepsUntilCrash-- == 0) {
      throw new Crash();
    }
  }

  @Override
  public TreeFingerprint fingerprint(Path path) throws IOException {
    step();
    return changed && path.equals(data) ? new TreeFingerprint("", 0) : TreeFingerprint.of(listing);
  }

  @Override
  public void mirror(Path source, Path target) throws IOException {
    write(target, Files.readString(source.resolve("file")));
    changed = changesDuringMirror;
  }

  @Override
  public void delete(Path target) throws IOException {
    AtomicFile.deleteTree(target);
  }

  @Override
  public void clear(Path target) throws IOException {
    Files.delete(target.resolve("file"));
  }

  @Override
  public void requireSpace(long bytes) throws IOException {
    step();
  }

  @Test
  void changedRoundIsPromotedOnlyOnRequest() throws Exception {
    changed = true;
    assertThatThrownBy(() -> store.promote(round(2).capture(), false))
        .hasMessageContaining("was changed");

    store.promote(round(2).capture(), true);
    assertThat(data.resolve("file")).hasContent("2");
  }
}
