package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.transfer.TransferMessage.Listing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PassPlanTest {
  private static final Listing SOURCE = new Listing("boot", 5_000, 100);
  private static final String ALL_KEYS = "9";
  private static final String ROOT = "d 4096 1.0,755,0,0 2 8 1 1.0 /volume";

  @TempDir private Path directory;
  private final ByteArrayOutputStream deletions = new ByteArrayOutputStream();
  private final ByteArrayOutputStream queue = new ByteArrayOutputStream();

  /** All files have the same size and modification time. */
  private static String file(String name, int inode, int ctime) {
    return link(name, inode, ctime, 1);
  }

  private static String link(String name, int inode, int ctime, int links) {
    return "f 2 1.0,644,0,0 %d 8 %d %d.5 /volume/%s".formatted(links, inode, ctime, name);
  }

  private Path list(String name, List<String> files) throws IOException {
    StringBuilder lines = new StringBuilder(ROOT + "\0");
    files.forEach(file -> lines.append(file).append('\0'));
    return Files.writeString(directory.resolve(name), lines, ISO_8859_1);
  }

  private PassPlan plan(Listing source, List<String> originals, List<String> copies)
      throws IOException {
    deletions.reset();
    queue.reset();
    PassPlan plan =
        new PassPlan(
            source,
            list("originals", originals),
            list("copies", copies),
            directory.resolve("checkpoint"),
            Map.of());
    plan.select(deletions, queue);
    return plan;
  }

  private void save(PassPlan plan, List<String> results, String lastKey) throws IOException {
    ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
    plan.writeCheckpoint(list("results", results), lastKey, checkpoint);
    Files.write(directory.resolve("checkpoint"), checkpoint.toByteArray());
  }

  /** Runs a first pass, whose copies have the same inodes and times as the originals. */
  private void copy(List<String> files) throws IOException {
    save(plan(SOURCE, files, List.of()), files, ALL_KEYS);
  }

  private List<String> queued(Listing source, List<String> originals, List<String> copies)
      throws IOException {
    plan(source, originals, copies);
    return names(queue);
  }

  private static List<String> names(ByteArrayOutputStream lines) {
    return Arrays.stream(lines.toString(ISO_8859_1).split("\0"))
        .filter(line -> line.contains("/volume/"))
        .map(line -> line.substring(line.indexOf("/volume/") + "/volume/".length()))
        .toList();
  }

  @Test
  void fileIsReadIfItsCtimeOrInodeChangesOnEitherNode() throws IOException {
    List<String> files =
        List.of(file("a", 2, 9), file("b", 3, 9), file("c", 4, 9), file("d", 5, 9));
    copy(files);

    assertThat(
            queued(
                SOURCE,
                List.of(file("a", 2, 10), file("b", 7, 9), file("c", 4, 9), file("d", 5, 9)),
                List.of(file("a", 2, 9), file("b", 3, 9), file("c", 4, 10), file("d", 5, 9))))
        .containsExactly("a", "b", "c");
  }

  @Test
  void fileThatChangedAroundTheFlushIsReadAgain() throws IOException {
    List<String> files = List.of(file("new", 2, 100), file("old", 3, 99));
    copy(files);

    assertThat(queued(SOURCE, files, files)).containsExactly("new");
  }

  @Test
  void everythingIsReadAfterARebootOrAClockStep() throws IOException {
    List<String> files = List.of(file("a", 2, 9));
    copy(files);

    assertThat(queued(new Listing("boot", 5_001, 200), files, files)).isEmpty();
    assertThat(queued(new Listing("other", 5_000, 200), files, files)).containsExactly("a");
    assertThat(queued(new Listing("boot", 4_000, 200), files, files)).containsExactly("a");
  }

  @Test
  void renamedLinkIsCopiedWithTheOtherNamesOfItsInode() throws IOException {
    List<String> files = List.of(link("a", 2, 9, 2), link("b", 2, 9, 2), link("x", 3, 9, 2));
    copy(files);

    assertThat(
            queued(
                SOURCE, List.of(link("a", 2, 9, 2), link("c", 2, 9, 2), link("x", 3, 9, 2)), files))
        .containsExactlyInAnyOrder("a", "c");
    assertThat(names(deletions)).containsExactly("b");
  }

  @Test
  void checkpointOmitsFilesThatRsyncDidNotWrite() throws IOException {
    List<String> originals =
        List.of(file("done", 2, 9), file("later", 4, 9), file("skipped", 3, 9));
    List<String> before = List.of(file("skipped", 3, 8));
    List<String> after = List.of(file("done", 2, 9), file("later", 4, 9), file("skipped", 3, 8));

    save(plan(SOURCE, originals, before), after, "0%020d".formatted(3));

    assertThat(queued(SOURCE, originals, after)).containsExactly("later", "skipped");
  }

  @Test
  void longListsWithAnyBytesInNamesAreMerged() throws IOException {
    List<String> files =
        IntStream.range(1_000, 4_000).mapToObj(i -> file(i + " \n\u00ff", i, 9)).toList();
    copy(files);

    assertThat(queued(SOURCE, files, files.subList(0, 2_999))).containsExactly("3999 \n\u00ff");
  }

  @Test
  void verificationFindsMissingExtraAndDifferentFiles() throws IOException {
    String file = file("b", 2, 9);
    PassPlan plan = plan(SOURCE, List.of(file), List.of());
    plan.verify(list("results", List.of(file)), ALL_KEYS);

    for (List<String> results :
        List.of(
            List.<String>of(),
            List.of(file("a", 3, 9), file),
            List.of(file, file("c", 3, 9)),
            List.of(file.replace("644", "600")))) {
      assertThatThrownBy(() -> plan.verify(list("results", results), ALL_KEYS))
          .hasMessageStartingWith("the copy differs from the original at ./");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/volume/../x", "/volume/a/..", "/volume2", "/x", "x", "/volume//x"})
  void pathOutsideTheVolumeIsRejected(String path) {
    assertThatThrownBy(() -> plan(SOURCE, List.of("f 2 1.0,644,0,0 1 8 2 9.5 " + path), List.of()))
        .hasMessage("the source listed a path outside the volume: " + path);
  }

  @Test
  void emptyListDoesNotDeleteTheCopy() throws IOException {
    Path empty = Files.createFile(directory.resolve("empty"));
    PassPlan plan =
        new PassPlan(SOURCE, empty, list("copies", List.of()), directory.resolve("no"), Map.of());

    assertThatThrownBy(() -> plan.select(deletions, OutputStream.nullOutputStream()))
        .hasMessageContaining("did not list the volume's directory");
  }
}
