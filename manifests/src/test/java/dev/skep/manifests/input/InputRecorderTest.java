package dev.skep.manifests.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class InputRecorderTest {
  private final InputRecorder recorder = new InputRecorder(Inputs.none(), (_, _) -> archive());

  private static Bytes archive() throws IOException {
    FileArchive archive = new FileArchive();
    archive.add(new FileArchive.Entry("", 0644, 0, 0, Bytes.utf8("x")));
    return archive.encode();
  }

  @Test
  void stacksShareTheArchiveOfAPath() throws IOException {
    Bytes first = recorder.archive("/w/a/conf", "/w/a");

    assertThat(recorder.archive("/w/a/conf", "/w/a")).isSameAs(first);
    assertThat(recorder.archive("/w/a/conf", "/w")).isSameAs(first);
  }

  @Test
  void limitsTheNumberOfDifferentArchives() throws IOException {
    for (int i = 0; i < InputRecorder.MAX_ARCHIVES; i++) {
      recorder.archive("/w/" + i, "/w");
      recorder.archive("/w/0", "/w");
    }

    assertThatThrownBy(() -> recorder.archive("/w/last", "/w"))
        .hasMessageContaining("more than 1000 relative paths");
  }
}
