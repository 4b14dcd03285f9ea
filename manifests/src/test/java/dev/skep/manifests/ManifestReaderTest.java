package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ServiceSpec;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManifestReaderTest {
  private static final Path EXAMPLES = Path.of("..", "examples");

  private static ReadResult example(String name, ReadOptions options) throws IOException {
    Path file = EXAMPLES.resolve(name).resolve("stack.yml");
    return ManifestReader.read(
        List.of(Source.decode(name, Files.readAllBytes(file))),
        Environment.of(Map.of()),
        ReferencedFiles.onDisk(),
        options);
  }

  private static String directory(String example) throws IOException {
    return EXAMPLES.resolve(example).toRealPath().toString();
  }

  @Test
  void readsHelloExample() throws IOException {
    ReadResult result = example("hello", ReadOptions.of("hello", directory("hello")));
    DesiredStack stack = TestManifests.stack(result);
    ServiceSpec web = stack.services().getFirst();
    assertThat(web.name()).isEqualTo("hello_web");
    assertThat(web.replicas()).hasValue(3);
    assertThat(web.task().container().image()).isEqualTo("skep/web:1");
    assertThat(stack.configs().getFirst().content().length()).isPositive();
    assertThat(result.inputs().files()).hasSize(1);
  }

  @Test
  void readsVotingExample() throws IOException {
    DesiredStack stack =
        TestManifests.stack(example("voting", ReadOptions.of("vote", directory("voting"))));
    assertThat(stack.services()).hasSize(5);
    assertThat(stack.networks()).hasSize(2);
  }

  @Test
  void reportsOriginalPositionOfItemAfterListIsSorted() {
    ReadResult.Accepted read =
        (ReadResult.Accepted)
            TestManifests.read(
                """
                services:
                  a:
                    image: x
                    cap_add:
                      - SYS_ADMIN
                      - CHOWN
                    cap_drop:
                      - KILL
                    command:
                      - a
                      - b
                """);
    assertThat(read.positionOf("s_a", List.of("cap_add", "1")).line()).isEqualTo(4);
    assertThat(read.positionOf("s_a", List.of("cap_drop", "0")).line()).isEqualTo(8);
    assertThat(read.positionOf("s_a", List.of("command", "1")).line()).isEqualTo(11);
  }

  @Test
  void findsSourcePositionOfNetworkModeInBothSyntaxes() {
    String mode = "services:\n  a:\n    image: x\n    network_mode: host\n";
    String network =
        "services:\n  a:\n    image: x\n    networks: [h]\n"
            + "networks: {h: {external: true, name: host}}\n";
    for (String text : List.of(mode, network)) {
      ReadResult.Accepted read = (ReadResult.Accepted) TestManifests.read(text);
      assertThat(read.positionOf("s_a", List.of("network_mode")).line()).isEqualTo(4);
    }
  }

  @Test
  void reportsErrorsOfDifferentKindsTogether() {
    assertThat(
            TestManifests.errors(
                TestManifests.read(
                    """
                    services:
                      a:
                        imgae: x
                        hostname: ${OOPS
                        ports: ["80:http"]
                        deploy: {replicas: two}
                    """)))
        .satisfiesExactly(
            error -> assertThat(error).startsWith("3:5 unknown key 'imgae'"),
            error -> assertThat(error).startsWith("4:15 invalid interpolation format"),
            error -> assertThat(error).startsWith("5:13").contains("invalid port '80:http'"),
            error -> assertThat(error).startsWith("6:24 'replicas' must be an integer"));
  }

  @Test
  void errorsIdentifyTheirSourceFile() {
    ReadResult result =
        ManifestReader.read(
            List.of(new Source("a.yml", "services: 5\n"), new Source("b.yml", "a: b: c\n")),
            Inputs.none(),
            Inputs.none(),
            ReadOptions.of("s", "/w"));
    assertThat(result.problems()).extracting(Problem::file).containsExactly("a.yml", "b.yml");
  }

  @Test
  void laterFilesOverrideEarlierOnes() {
    ReadResult result =
        ManifestReader.read(
            List.of(
                new Source("a.yml", "services: {a: {image: x, deploy: {replicas: 1}}}"),
                new Source("b.yml", "services: {a: {deploy: {replicas: 4}}, b: {image: y}}")),
            Inputs.none(),
            Inputs.none(),
            ReadOptions.of("s", "/w"));
    assertThat(TestManifests.stack(result).services())
        .extracting(ServiceSpec::name, service -> service.replicas().orElse(0))
        .containsExactly(tuple("s_a", 4L), tuple("s_b", 1L));
  }

  @Test
  void recordsOnlyUsedInputsAndReproducesResultFromThem() {
    String text =
        """
        services:
          a:
            image: ${IMAGE:-x}
            user: ${UNSET:-u}
            env_file: one.env
            environment: [FROM_OUTSIDE]
            secrets: [s]
        secrets: {s: {file: ~/s.txt}}
        """;
    List<String> requested = new ArrayList<>();
    ReadResult first =
        ManifestReader.read(
            List.of(new Source("f.yml", text)),
            name -> {
              requested.add(name);
              return Optional.ofNullable(
                  Map.of("IMAGE", "y", "FROM_OUTSIDE", "o", "HOME", "/h", "OTHER", "secret")
                      .get(name));
            },
            (path, maxBytes) -> Bytes.utf8(path.endsWith("env") ? "A=1\n" : "content"),
            ReadOptions.of("s", "/w"));
    assertThat(requested).doesNotContain("OTHER");
    assertThat(first.inputs().variables()).containsOnlyKeys("IMAGE", "FROM_OUTSIDE", "HOME");
    assertThat(first.inputs().files()).containsOnlyKeys("/w/one.env", "/h/s.txt");
    ReadResult second =
        ManifestReader.read(
            List.of(new Source("f.yml", text)),
            first.inputs(),
            first.inputs(),
            ReadOptions.of("s", "/w"));
    assertThat(second).isEqualTo(first);
  }

  @Test
  void storedManifestProducesSameStackWithoutVariables() {
    ReadResult accepted =
        TestManifests.readWith(
            """
            services:
              a:
                image: ${IMAGE}
                command: "echo $$HOME 'a: b' c#d"
                environment: {MULTI: "a\\nb\\t\\"ü\\u2028", NUMBER: 0777, EMPTY: "", NOT: null}
                ports: [{target: 80, mode: host}, "1000-1002:1-3/udp"]
                volumes: [/x:/x:ro]
                healthcheck: {test: "exit 0", interval: 1.5s}
                deploy: {update_config: {max_failure_ratio: 0.25}, labels: ["yes=no"]}
            """,
            Map.of("IMAGE", "img:1"),
            Map.of(),
            FeatureCheck.SKIPPED);
    DesiredStack stack = TestManifests.stack(accepted);
    assertThat(TestManifests.stack(TestManifests.read(stack.manifest()))).isEqualTo(stack);
  }

  @Test
  void rejectsInvalidStackName() {
    assertThat(
            TestManifests.errors(
                ManifestReader.read(
                    List.of(new Source("f.yml", "services: {}")),
                    Inputs.none(),
                    Inputs.none(),
                    ReadOptions.of("a b", "/w"))))
        .singleElement()
        .asString()
        .contains("invalid stack: name 'a b'");
  }

  @Test
  void decodesBytesAccordingToByteOrderMark() {
    byte[] utf16 = "\uFEFFservices: {}".getBytes(StandardCharsets.UTF_16LE);
    assertThat(Source.decode("f", utf16).text()).isEqualTo("\uFEFFservices: {}");
    assertThat(Source.decode("f", new byte[] {'a', (byte) 0xFF}).text()).isEqualTo("a\uFFFF");
  }

  @Test
  void readsFilesFromDiskUpToSizeLimit(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("x"), "12345");
    assertThat(ReferencedFiles.onDisk().read(file.toString(), 3)).isEqualTo(Bytes.utf8("123"));
    assertThat(
            TestManifests.errors(
                ManifestReader.read(
                    List.of(
                        new Source(
                            "f",
                            """
                            services: {a: {image: x, configs: [d, n, z]}}
                            configs: {d: {file: .}, n: {file: ./none}, z: {file: "./a\\0b"}}
                            """)),
                    Inputs.none(),
                    ReferencedFiles.onDisk(),
                    ReadOptions.of("s", directory.toString()))))
        .hasSize(3);
  }
}
