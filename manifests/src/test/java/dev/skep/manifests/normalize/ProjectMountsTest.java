package dev.skep.manifests.normalize;

import static dev.skep.manifests.TestManifests.errors;
import static dev.skep.manifests.TestManifests.stack;
import static dev.skep.manifests.TestManifests.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.EngineFeature;
import dev.skep.api.model.WritableFiles;
import dev.skep.api.value.FileArchive;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ProjectMountsTest {
  private static final String CONF = "./conf:/c:ro";

  @TempDir private Path root;
  private Path project;

  @BeforeEach
  void createProject() throws IOException {
    project = root.resolve("p");
    write("conf/app.conf", "hunter2", 0644);
    Files.setAttribute(project.resolve("conf"), "unix:mode", 0755);
  }

  private void write(String name, String text, int mode) throws IOException {
    Path file = project.resolve(name).normalize();
    Files.createDirectories(file.getParent());
    Files.setAttribute(Files.writeString(file, text), "unix:mode", mode);
  }

  private static List<Source> sources(String text) {
    return List.of(new Source("f.yml", text));
  }

  private ReadOptions options() {
    return ReadOptions.of("s", project.toString());
  }

  private ReadResult read(String text) {
    return ManifestReader.read(sources(text), Inputs.none(), ReferencedFiles.onDisk(), options());
  }

  private static String service(String mounts) {
    return "services:\n  a:\n    image: a\n    volumes: [" + mounts + "]\n";
  }

  private void assertError(String mounts, String... parts) {
    assertThat(errors(read(service(mounts))))
        .singleElement()
        .satisfies(error -> assertThat(error).startsWith("4:").contains(parts));
  }

  @Test
  void directoryKeepsItsStructureAndModes() throws IOException {
    write("conf/run.sh", "true", 0750);
    write("shared.txt", "shared", 0444);
    Files.setAttribute(Files.createDirectory(project.resolve("conf/empty")), "unix:mode", 0711);
    Files.createSymbolicLink(project.resolve("conf/link"), Path.of("../shared.txt"));

    DesiredStack stack = stack(read(service(CONF)));

    assertThat(FileArchive.decode(stack.secrets().getFirst().content()).entries())
        .map(entry -> "%s %o %s".formatted(entry.path(), entry.mode(), entry.content()))
        .containsExactly(
            " 755 null",
            "app.conf 644 Bytes[7]",
            "empty 711 null",
            "link 444 Bytes[6]",
            "run.sh 750 Bytes[4]");
    assertThat(stack.manifest()).contains("\"./conf\"").doesNotContain("hunter2", "secrets");
  }

  @Test
  void servicesJobsAndStepsShareOneSecret() {
    DesiredStack stack =
        stack(
            read(
                """
                services:
                  a: {image: a, volumes: ["./conf/:/c/:ro"], pre_start: [{command: x}]}
                jobs:
                  b:
                    image: b
                    triggers: {manual: true}
                    volumes: [{type: bind, source: conf, target: /c, read_only: true}]
                """));

    assertThat(stack.secrets()).hasSize(1);
    assertThat(stack.services())
        .hasSize(3)
        .map(service -> service.task().container())
        .allSatisfy(container -> {
          assertThat(container.mounts()).isEmpty();
          assertThat(container.secrets())
              .map(file -> file.name() + " " + file.target() + " " + file.archive())
              .containsExactly(stack.secrets().getFirst().name() + " /c true");
        });
  }

  @Test
  void recordedInputsRenderedFileAndAnotherCopyGiveTheSameSecrets() throws IOException {
    write("../base/base.yml", service("./x.conf:/x:ro"), 0644);
    write("../base/x.conf", "x", 0644);
    String text = service(CONF) + "    extends: {file: ../base/base.yml, service: a}\n";
    ReadResult first = read(text);
    List<DesiredPayload> secrets = stack(first).secrets();
    assertThat(secrets)
        .map(secret -> secret.labels().get(FileArchive.LABEL))
        .containsExactly("../base/x.conf", "./conf");

    Inputs inputs = first.inputs();
    assertThat(stack(ManifestReader.read(sources(text), inputs, inputs, options())))
        .isEqualTo(stack(first));
    var rendered =
        (NormalizeResult.Accepted)
            ManifestReader.normalize(sources(text), inputs, inputs, options());
    assertThat(stack(read(JsonWriter.compact(rendered.file()))).secrets()).isEqualTo(secrets);
    project = Files.move(project, root.resolve("copy"));
    assertThat(stack(read(text)).secrets()).isEqualTo(secrets);
  }

  @Test
  void includedAndOverriddenFilesKeepTheirRelativeMounts() throws IOException {
    write("sub/base.yml", service("./x.conf:/x:ro"), 0644);
    write("sub/override.yml", "services: {a: {volumes: ['/srv:/srv:ro']}}", 0644);
    write("sub/x.conf", "x", 0644);

    assertThat(stack(read("include: [{path: [sub/base.yml, sub/override.yml]}]")).secrets())
        .map(secret -> secret.labels().get(FileArchive.LABEL))
        .containsExactly("./sub/x.conf");
  }

  @Test
  void secretNameFitsALongStackName() {
    ReadOptions options = ReadOptions.of("s".repeat(55), project.toString());
    ReadResult result =
        ManifestReader.read(
            sources(service(CONF)), Inputs.none(), ReferencedFiles.onDisk(), options);

    assertThat(stack(result).secrets().getFirst().name()).hasSize(64);
  }

  @ParameterizedTest
  @EnumSource(names = {"DOCKER_STACK", "STACK_DEPLOY"})
  void swarmDialectsMountThePathOnTheNode(Dialect dialect) {
    ReadOptions options = new ReadOptions("s", "/w", FeatureCheck.ENABLED, dialect, Set.of());
    Inputs none = Inputs.none();
    ReadResult result = ManifestReader.read(sources(service(CONF)), none, none, options);

    assertThat(stack(result).services().getFirst().task().container().mounts())
        .map(mount -> mount.source())
        .containsExactly("/w/conf");
  }

  @Test
  void disabledServiceNeedsNoFiles() {
    String text = service(CONF) + "  b: {image: b, profiles: [x], volumes: ['./none:/n']}\n";

    assertThat(errors(read(text))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ./none:/n:ro                                | /none does not exist
          ./conf:conf:ro                              | must be an absolute path
          './conf:/{{.Task.Slot}}:ro'                 | cannot have placeholders
          ./conf:/:ro                                 | other than /
          ./conf:/c:ro, /srv:/c                       | duplicate mount target '/c'
          """)
  void invalidMountIsReportedAtItsLine(String mounts, String error) {
    assertError(mounts, error);
  }

  @ParameterizedTest
  @CsvSource({
    "../../outside, leaves the project directory",
    "/etc, leaves the project directory",
    "none, target does not exist",
    "., loop of symbolic links"
  })
  void rejectsInvalidLinks(String target, String error) throws IOException {
    write("../outside", "x", 0644);
    Files.createSymbolicLink(project.resolve("conf/link"), Path.of(target));

    assertError(CONF, error);
    assertError("./conf/link:/c:ro", error);
  }

  @Test
  void rejectsSocket() throws IOException {
    try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(project.resolve("conf/s")));
      assertError(CONF, "conf/s is a device, socket or pipe");
    }
  }

  @Test
  void rejectsSourcesThatExceedALimit() throws IOException {
    byte[] random = new byte[FileArchive.MAX_ENCODED_BYTES];
    new Random(1).nextBytes(random);
    Files.write(project.resolve("random"), random);
    assertError("./random:/r:ro", "less than 500 KiB");

    Files.write(project.resolve("zeros"), new byte[FileArchive.MAX_BYTES + 1]);
    assertError("./zeros:/z:ro", "larger than 4 MiB");

    assertError(
        IntStream.range(0, 33)
            .mapToObj("./conf:/c%s:ro"::formatted)
            .collect(Collectors.joining(",")),
        "at most 32 relative paths");

    for (int i = 0; i < FileArchive.MAX_ENTRIES; i++) {
      Files.createFile(project.resolve("conf/" + i));
    }
    assertError(CONF, "more than 1000 files");
  }

  @Test
  void limitsTheMemoryOfATask() throws IOException {
    Files.write(project.resolve("zeros"), new byte[FileArchive.MAX_BYTES]);
    String mounts = "./zeros:/a:ro, ./zeros:/b:ro";

    assertThat(errors(read(service(mounts)))).isEmpty();
    assertError(mounts + ", " + CONF, "more than 8 MiB of memory");
  }

  @Test
  void archiveFromAClientIsValidated() {
    Inputs inputs = new Inputs(Map.of(), Map.of("archive:/w/conf", Bytes.utf8("hunter2")));
    ReadResult result =
        ManifestReader.read(sources(service(CONF)), inputs, inputs, ReadOptions.of("s", "/w"));

    assertThat(errors(result))
        .containsExactly("4:15 cannot send ./conf with the stack: the archive is malformed");
  }

  @Test
  void warnsAboutPathsThatAreBasedOnTheClientsDirectories() {
    Inputs inputs = new Inputs(Map.of("PWD", "/w", "HOME", "/home/ann"), Map.of());
    String text = service("'${PWD}/a:/a:ro', '~/b:/b', '/work:/c'");

    assertThat(warnings(ManifestReader.read(sources(text), inputs, inputs, options())))
        .satisfiesExactly(
            first -> assertThat(first).contains("/w/a is based on your $PWD"),
            second -> assertThat(second).contains("/home/ann/b is based on your $HOME"));
  }

  @Test
  void rejectsVolumeThatBindsARelativePath() {
    String text =
        service("vv:/v") + "volumes: {vv: {driver_opts: {type: none, o: bind, device: %s}}}";

    assertThat(errors(read(text.formatted("./data"))))
        .singleElement()
        .satisfies(error -> assertThat(error).startsWith("5:").contains("relative path ./data"));
    assertThat(errors(read(text.formatted("/data")))).isEmpty();
  }

  @Test
  void writableDirectoryIsOneVolumeForAllOfItsMounts() throws IOException {
    String text =
        """
        services:
          a: {image: a, user: "7:8", volumes: ["./conf:/c/", "./none:/n"], pre_start: [{command: x}]}
          b: {image: b, volumes: ["./conf/:/c:ro"]}
        """;
    ReadResult result = read(text);

    DesiredStack stack = stack(result);
    assertThat(result.problems()).isEmpty();
    assertThat(stack.services())
        .hasSize(3)
        .allSatisfy(service -> {
          ContainerSpec.Mount mount = service.task().container().mounts().getFirst();
          FileReference content = service.secrets().getFirst();
          // A different name would separate existing stacks from their data.
          assertThat(mount.source()).isEqualTo("s_conf-fa422b84").isEqualTo(content.fillsVolume());
          assertThat(mount.noCopy()).isTrue();
          assertThat(mount.readOnly()).isEqualTo(service.name().equals("s_b"));
          assertThat(content.uid() + ":" + content.gid()).isEqualTo("7:8");
          assertThat(content.mode())
              .as("with different images")
              .isNotEqualTo(FileReference.USER_WRITABLE);
        });
    assertThat(FileArchive.decode(stack.secrets().getLast().content()).entries()).hasSize(1);
    Inputs inputs = result.inputs();
    DesiredStack withOption =
        stack(
            ManifestReader.read(
                sources(text), inputs, inputs, options().withRelativeMounts("volume")));
    assertThat(withOption.services()).isEqualTo(stack.services());
    assertThat(stack(read(withOption.manifest()))).isEqualTo(withOption);
    assertThat(stack(read("x-skep: {relative_mounts: volume}\n" + text)).services())
        .isEqualTo(stack.services());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ./conf:/c                     | volumes: [./conf/sub:/s]                      | ./conf contains ./conf/sub
          ./conf:/c                     | volumes: [./conf/app.conf:/s:ro]              | ./conf contains ./conf/app.conf
          .:/c:ro                       | volumes: [./conf:/s]                          | . contains ./conf
          ./conf:/c, ./conf/a/b:/c/a/b  | volumes: [./conf:/c:ro]                       | ./conf contains ./conf/a/b
          ./conf:/c, ./conf/a/b:/c/a/b  | volumes: [./conf/a/b:/s]                      |
          .:/c:ro, ./conf:/c/conf       | volumes: [../conf2:/s]                        |
          ./a/b:/c, ./a-b:/d            | volumes: [./a/bc:/s]                          |
          ./conf:/c                     | volumes: [./conf:/c:ro], scale: 2             |
          ./conf:/c                     | volumes: [./conf:/c], deploy: {mode: global}  | replicas cannot share
          ./a:/c                        | volumes: [./conf:/c], deploy: {mode: global}  |
          ./conf/app.conf:/c            | volumes: [./conf/app.conf:/c], deploy: {mode: global} |
          ./conf:/c:ro, ./conf/app.conf:/c/app.conf | volumes: []                       |
          ./conf:/c, ./conf/app.conf:/c/app.conf    | volumes: []                       |
          {type: bind, source: none, target: /n, bind: {create_host_path: false}} | volumes: [] | does not exist
          """)
  void volumesKeepTheMeaningOfTheMountsOrAreRejected(String mounts, String other, String error) {
    List<String> errors = errors(read(service(mounts) + "  b: {image: b, " + other + "}"));

    assertThat(errors).hasSize(error == null ? 0 : 1).allMatch(it -> it.contains(error));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ./conf:/a, ./link:/b              | 1
          ./conf:/a, ./link/app.conf:/b:ro  | 1
          ./conf/new:/a, ./link/new:/b      | 1
          ./conf/a:/a, ./link/b:/b          | 0
          ./link:/a, ./link/b:/a/b          | 0
          ./conf:/a:ro, ./link:/b:ro, ./c:/c | 0
          """)
  void rejectsWritableFilesThatALinkShares(String mounts, int count) throws IOException {
    Files.createSymbolicLink(project.resolve("link"), Path.of("conf"));

    assertThat(errors(read(service(mounts))))
        .hasSize(count)
        .allMatch(error -> error.startsWith("4:") && error.contains("through a symbolic link"));
  }

  @Test
  void fileCanSelectAnotherVolumeForADirectory() {
    String text = service("./conf:/c") + "volumes: {conf-fa422b84: {%s}}";

    for (String settings : List.of("name: older", "name: older, external: true")) {
      assertThat(
              stack(read(text.formatted(settings)))
                  .services()
                  .getFirst()
                  .task()
                  .container()
                  .mounts())
          .extracting(ContainerSpec.Mount::source)
          .containsExactly("older");
    }
    assertThat(errors(read(text.formatted("driver: nfs"))))
        .singleElement()
        .asString()
        .contains("can only set");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          deploy: {replicas: 1}                           | -{{.Task.Slot}} | 0
          deploy: {replicas: 3}                           | -{{.Task.Slot}} | 1
          deploy: {mode: global}                          | -global         | 1
          deploy: {mode: replicated-job}                  | -1              | 0
          """)
  void writableFileHasAVolumeForEachSlot(String settings, String suffix, int warnings) {
    String text = service("./conf/app.conf:/app.conf") + "    " + settings;
    ReadResult result = read(text);

    ContainerSpec container = stack(result).services().getFirst().task().container();
    ContainerSpec.Mount mount = container.mounts().getFirst();
    assertThat(mount.source()).matches("s_conf-app-conf-[0-9a-f]{8}" + Pattern.quote(suffix));
    assertThat(WritableFiles.includes(container, mount)).isTrue();
    assertThat(EngineFeature.usedBy(container)).isEmpty();
    assertThat(warnings(result)).hasSize(warnings).allMatch(it -> it.contains("its own copy"));
    Inputs inputs = result.inputs();
    assertThat(stack(ManifestReader.read(sources(text), inputs, inputs, options())))
        .isEqualTo(stack(result));
  }

  @Test
  void directoryThatCannotBeSentNeedsAnExternalVolume() throws IOException {
    Files.write(project.resolve("conf/table"), new byte[FileArchive.MAX_BYTES + 1]);
    String text = service("./conf:/c");
    assertError(
        "./conf:/c", "larger than 4 MiB", project + "/conf,dst=/from,ro\" -v s_conf-fa422b84:/to");
    assertError("./conf/table:/c", "larger than 4 MiB", "mount a directory that contains it");

    String advice = errors(read(text)).getFirst();
    String fixed = text + "volumes:\n  " + advice.substring(advice.lastIndexOf("conf-fa422b84: {"));
    ReadResult result = read(fixed);

    assertThat(result.problems()).isEmpty();
    assertThat(stack(result).services().getFirst().task().container().mounts())
        .extracting(ContainerSpec.Mount::source)
        .containsExactly("s_conf-fa422b84");
    Inputs inputs = result.inputs();
    assertThat(stack(ManifestReader.read(sources(fixed), inputs, inputs, options())))
        .isEqualTo(stack(result));
  }

  @Test
  void rejectsUnknownMode() {
    assertThat(errors(read("x-skep: {relative_mounts: copy}")))
        .containsExactly("1:27 'relative_mounts' must be volume");
  }
}
