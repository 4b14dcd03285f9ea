package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.Problem;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.support.FeatureCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every example is a valid manifest and that its README mentions any feature that this
 * version does not support.
 */
class ExamplesTest {
  private static final Path EXAMPLES = Path.of("..", "examples").toAbsolutePath().normalize();

  static List<Path> exampleDirectories() throws IOException {
    try (Stream<Path> exampleDirectories = Files.list(EXAMPLES)) {
      return exampleDirectories.filter(Files::isDirectory).sorted().toList();
    }
  }

  private static ReadResult read(Path directory, FeatureCheck features) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      List<ManifestFile> manifests =
          files
              .filter(file -> new ManifestFilter(List.of()).accepts(directory.relativize(file)))
              .sorted()
              .map(ExamplesTest::manifest)
              .toList();
      return ApplySetReader.read(
          manifests,
          Environment.of(Map.of()),
          ReferencedFiles.onDisk(),
          new ReadOptions("", "", features));
    }
  }

  private static ManifestFile manifest(Path file) {
    try {
      return new ManifestFile(
          EXAMPLES.relativize(file).toString(), Files.readString(file), file.toString(), false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @MethodSource("exampleDirectories")
  void exampleIsValidManifest(Path directory) throws IOException {
    assertThat(read(directory, FeatureCheck.SKIPPED)).isInstanceOf(ReadResult.Accepted.class);
  }

  @ParameterizedTest
  @MethodSource("exampleDirectories")
  void readmeMentionsUnsupportedFeatures(Path directory) throws IOException {
    String text = Files.readString(directory.resolve("README.md"));
    ReadResult result = read(directory, FeatureCheck.ENABLED);
    boolean rejected = result instanceof ReadResult.Rejected;
    assertThat(text.contains("It needs "))
        .as(
            "%s/README.md must contain 'It needs …' if and only if this version rejects the"
                + " example; problems: %s",
            directory.getFileName(), result.problems().stream().map(Problem::message).toList())
        .isEqualTo(rejected);
  }

  @Test
  void allExamplesFormValidApplySet() throws IOException {
    assertThat(read(EXAMPLES, FeatureCheck.SKIPPED)).isInstanceOf(ReadResult.Accepted.class);
  }

  @Test
  void readmeListsEveryExample() throws IOException {
    String table = Files.readString(EXAMPLES.resolve("README.md"));
    assertThat(exampleDirectories())
        .allSatisfy(directory -> assertThat(table).contains("(" + directory.getFileName() + ")"));
  }
}
