package dev.skep.manifests.kinds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredNode;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.Node;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.schemas.Schemas;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ApplySetReaderTest {
  private static final String HEADER = "apiVersion: skep.dev/v1\nkind: ";

  private static ManifestFile file(String name, String text) {
    return new ManifestFile(name, text, "/git/" + name, false);
  }

  private static ReadResult read(Map<String, String> files, ManifestFile... manifests) {
    Map<String, Bytes> contents = new HashMap<>();
    files.forEach((path, text) -> contents.put(path, Bytes.utf8(text)));
    Inputs inputs = new Inputs(Map.of("TOKEN", "t0ken", "IMAGE", "web:2"), contents);
    return ApplySetReader.read(
        List.of(manifests), inputs, inputs, new ReadOptions("", "", FeatureCheck.SKIPPED));
  }

  private static DesiredObjects state(ReadResult result) {
    return switch (result) {
      case ReadResult.Accepted accepted -> accepted.state();
      case ReadResult.Rejected rejected -> throw new AssertionError(rejected.problems().toString());
    };
  }

  private static DesiredObjects state(String text) {
    return state(read(Map.of(), file("all.yml", text)));
  }

  private static List<String> problems(ReadResult result) {
    return result.problems().stream().map(Problem::toString).toList();
  }

  private static List<String> problems(String text) {
    return problems(read(Map.of(), file("all.yml", text)));
  }

  @Test
  void readsNodeLabelsAvailabilityAndRole() {
    DesiredObjects state =
        state(
            HEADER
                + """
                Node
                metadata:
                  name: host-1.example
                  labels: {disk: ssd, rack: 7}
                spec: {availability: drain, role: manager}
                ---
                apiVersion: skep.dev/v1
                kind: Node
                metadata: {name: host-2}
                """);
    assertThat(state.all(DesiredNode.class))
        .containsExactly(
            new DesiredNode(
                "host-1.example",
                Map.of("disk", "ssd", "rack", "7"),
                Node.Availability.DRAIN,
                Node.Role.MANAGER),
            new DesiredNode("host-2", Map.of(), null, null));
  }

  @Test
  void readsClusterSettings() {
    DesiredObjects state =
        state(
            HEADER
                + """
                Cluster
                metadata: {name: default, labels: {site: north}}
                spec:
                  heartbeatPeriod: 2s
                  missedHeartbeats: 4
                  taskHistoryLimit: -1
                  addressPools: [10.64.0.0/12]
                  subnetSize: 22
                  certificateExpiry: 720h
                  encryptNetworks: true
                  autoRebalance: true
                  drainTimeout: 30m
                  logLimit: 0
                """);
    assertThat(state.all(DesiredCluster.class).getFirst())
        .isEqualTo(
            new DesiredCluster(
                Map.of("site", "north"),
                Duration.ofSeconds(2),
                4,
                -1,
                List.of("10.64.0.0/12"),
                22,
                Duration.ofDays(30),
                true,
                true,
                Duration.ofMinutes(30),
                0L,
                null));
  }

  @Test
  void readsNetworkSettings() {
    DesiredNetwork network =
        state(
                HEADER
                    + """
                    Network
                    metadata: {name: shared}
                    spec: {attachable: true, subnets: [10.9.0.0/24], options: {com.docker.network.driver.mtu: 1400}}
                    """)
            .all(DesiredNetwork.class)
            .getFirst();
    assertThat(network.external()).isFalse();
    assertThat(network.spec().driver()).isEqualTo("overlay");
    assertThat(network.spec().attachable()).isTrue();
    assertThat(network.spec().subnets()).containsExactly("10.9.0.0/24");
    assertThat(network.spec().options()).containsEntry("com.docker.network.driver.mtu", "1400");
  }

  @Test
  void rejectsUnsupportedNetworkSettingsWithPosition() {
    assertThat(
            problems(
                HEADER
                    + """
                    Network
                    metadata: {name: shared}
                    spec:
                      options: {encrypt: ""}
                      ipv6: true
                    """))
        .satisfiesExactly(
            option -> assertThat(option).contains("5:13", "has no option 'encrypt'"),
            ipv6 -> assertThat(ipv6).contains("6:9", "support only IPv4; remove 'ipv6'"));
  }

  @Test
  void readsContentFromFileOrVariableOrInlineValue() {
    ReadResult result =
        read(
            Map.of("/git/keys/tls.pem", "pem"),
            file(
                "keys/secrets.yml",
                HEADER
                    + """
                    Secret
                    metadata: {name: tls}
                    spec: {file: tls.pem}
                    ---
                    apiVersion: skep.dev/v1
                    kind: Secret
                    metadata: {name: token}
                    spec: {environment: TOKEN}
                    ---
                    apiVersion: skep.dev/v1
                    kind: Secret
                    metadata: {name: kept, labels: {a: b}}
                    ---
                    apiVersion: skep.dev/v1
                    kind: Config
                    metadata: {name: motd}
                    spec: {content: "costs $5"}
                    ---
                    apiVersion: skep.dev/v1
                    kind: Config
                    metadata: {name: blob}
                    spec: {base64: AAEC}
                    """));
    DesiredObjects state = state(result);
    assertThat(state.secrets())
        .containsExactly(
            new DesiredPayload("kept", Map.of("a", "b"), true, Bytes.EMPTY),
            new DesiredPayload("tls", Map.of(), false, Bytes.utf8("pem")),
            new DesiredPayload("token", Map.of(), false, Bytes.utf8("t0ken")));
    assertThat(state.configs())
        .extracting(DesiredPayload::content)
        .containsExactly(Bytes.of(new byte[] {0, 1, 2}), Bytes.utf8("costs $5"));
    assertThat(result.inputs().files()).containsOnlyKeys("/git/keys/tls.pem");
    assertThat(state.toString()).doesNotContain("t0ken");
  }

  @Test
  void readsLargeReferencedComposeFileCompletely() {
    String padding = ("#" + "x".repeat(98) + "\n").repeat(45_000);
    ReadResult result =
        read(
            Map.of("/git/big.yml", "services:\n  a: {image: x}\n" + padding + "  b: {image: x}\n"),
            file("stack.yml", HEADER + "Stack\nmetadata: {name: shop}\nfile: big.yml\n"));
    assertThat(state(result).stacks().getFirst().services()).hasSize(2);
  }

  @Test
  void appliesOverrideTagWhenAnEarlierFileHasSeveralDocuments() {
    String base =
        "services: {a: {image: x, dns: [1.1.1.1]}}\n---\n"
            + HEADER
            + "Network\nmetadata: {name: net}\n";
    String override = "services: {a: {dns: !override [2.2.2.2]}}\n";
    ReadResult result =
        read(
            Map.of(),
            new ManifestFile("a.yml", base, "/git/a.yml", true),
            new ManifestFile("b.yml", override, "/git/b.yml", true));
    var container = state(result).stacks().getFirst().services().getFirst().task().container();
    assertThat(container.dns().nameservers()).containsExactly("2.2.2.2");
  }

  @Test
  void readsStackFromInlineSpecOrReferencedFiles() {
    ReadResult result =
        read(
            Map.of(
                "/git/shop/web.yml", "services: {web: {image: a, env_file: web.env}}",
                "/git/shop/web.env", "A=1",
                "/git/shop/prod.yml", "services: {web: {image: '${IMAGE}'}}"),
            file(
                "stacks.yml",
                HEADER
                    + """
                    Stack
                    metadata: {name: inline}
                    spec:
                      services:
                        one: {image: x}
                    ---
                    apiVersion: skep.dev/v1
                    kind: Stack
                    metadata: {name: shop}
                    file: [shop/web.yml, shop/prod.yml]
                    """),
            file("shop/web.yml", "services: {web: {image: a, env_file: web.env}}"),
            file("shop/prod.yml", "services: {web: {image: '${IMAGE}'}}"));
    List<DesiredStack> stacks = state(result).stacks();
    assertThat(stacks).extracting(DesiredStack::name).containsExactly("inline", "shop");
    var container = stacks.getLast().services().getFirst().task().container();
    assertThat(container.image()).isEqualTo("web:2");
    assertThat(container.env()).containsExactly("A=1");
  }

  @Test
  void namesStacksAfterTheirDirectories() {
    ReadResult result =
        read(
            Map.of("/git/Shop/prometheus.yml", "scrape_configs: []"),
            file(
                "Shop/stack.yml",
                "services: {a: {image: x, configs: [p]}}\nconfigs: {p: {file: prometheus.yml}}"),
            file("Shop/prometheus.yml", "scrape_configs: []"),
            file("blog/stack.yml", "services: {a: {image: x}}"));
    assertThat(state(result).stacks())
        .extracting(DesiredStack::name)
        .containsExactly("blog", "shop");
  }

  @Test
  void mergesExplicitlyListedComposeFilesIntoOneStack() {
    ReadResult result =
        ApplySetReader.read(
            List.of(
                file("n.yml", HEADER + "Node\nmetadata: {name: n}\n"),
                new ManifestFile("a.yml", "services: {a: {image: x}}", "/w/app/a.yml", true),
                new ManifestFile("b.yml", "services: {b: {image: y}}", "/w/app/b.yml", true)),
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(state(result).stacks())
        .singleElement()
        .satisfies(stack -> {
          assertThat(stack.name()).isEqualTo("app");
          assertThat(stack.services()).hasSize(2);
        });
  }

  @Test
  void readsNamedComposeDocumentAlongsideOtherKinds() {
    ReadResult result =
        read(
            Map.of(),
            file("x/a.yml", "name: shop\nservices: {a: {image: x}}\n"),
            file(
                "y/b.yml",
                "services: {b: {image: '${IMAGE}'}}\n---\n"
                    + HEADER
                    + "Node\nmetadata: {name: n}\n"));
    assertThat(state(result).stacks()).extracting(DesiredStack::name).containsExactly("shop", "y");
    assertThat(state(result).all(DesiredNode.class)).hasSize(1);
    assertThat(state(result).stacks().getLast().services().getFirst().task().container().image())
        .isEqualTo("web:2");
  }

  @Test
  void laterComposeFileCanResetEarlierValues() {
    ReadResult result =
        ApplySetReader.read(
            List.of(
                file("n.yml", HEADER + "Node\nmetadata: {name: n}\n"),
                new ManifestFile(
                    "a.yml", "services: {a: {image: x, user: u}}", "/w/app/a.yml", true),
                new ManifestFile(
                    "b.yml", "services: {a: {user: !reset null}}", "/w/app/b.yml", true)),
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(state(result).stacks().getFirst().services().getFirst().task().container().user())
        .isEmpty();
  }

  @Test
  void resultDoesNotDependOnFileOrder() {
    ManifestFile a = file("a.yml", HEADER + "Node\nmetadata: {name: n2}\n");
    ManifestFile b = file("b.yml", HEADER + "Node\nmetadata: {name: n1}\n");
    assertThat(state(read(Map.of(), a, b))).isEqualTo(state(read(Map.of(), b, a)));
  }

  @Test
  void recordedInputsReproduceResult() {
    ManifestFile file = file("a.yml", HEADER + "Stack\nmetadata: {name: s}\nfile: s.yml\n");
    ReadResult first = read(Map.of("/git/s.yml", "services: {a: {image: '${IMAGE}'}}"), file);
    ReadResult second =
        ApplySetReader.read(
            List.of(file),
            first.inputs(),
            first.inputs(),
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(second).isEqualTo(first);
  }

  @Test
  void errorsIncludePositionAndFix() {
    assertThat(problems(HEADER + "Nod\nmetadata: {name: x}\n"))
        .containsExactly("all.yml:2:7: unknown kind 'Nod'; did you mean 'Node'?");
    assertThat(problems(HEADER + "Deployment\nmetadata: {name: x}\n"))
        .containsExactly("all.yml:2:7: unknown kind 'Deployment'; define services in a Stack");
    assertThat(problems("apiVersion: v1\nkind: Node\n"))
        .containsExactly(
            "all.yml:1:13: skep documents must have apiVersion: skep.dev/v1; if the file is not a manifest, list it in .skepignore");
    assertThat(problems(HEADER + "Node\nmetadata: {name: x}\nspec: {availabilty: drain}\n"))
        .containsExactly(
            "all.yml:4:8: unknown key 'availabilty' in 'spec'; did you mean 'availability'?");
    assertThat(problems(HEADER + "Node\nmetadata: {name: x}\nspec: {availability: drained}\n"))
        .containsExactly(
            "all.yml:4:22: 'availability' must be active or pause or drain, not the string"
                + " 'drained'; did you mean 'drain'?");
    assertThat(problems(HEADER + "Node\nspec: {}\n"))
        .containsExactly("all.yml:1:1: the document is missing the required key 'metadata'");
    assertThat(
            problems(HEADER + "Network\nmetadata: {name: a b}\nspec: {subnets: [10.0.0.0/33]}\n"))
        .satisfiesExactly(
            name ->
                assertThat(name)
                    .startsWith("all.yml:3:18: invalid network: name 'a b' may contain"),
            subnet ->
                assertThat(subnet).contains("invalid subnet 10.0.0.0/33: use IPv4 CIDR notation"));
    assertThat(problems(HEADER + "Cluster\nmetadata: {name: prod}\nspec: {subnetSize: 31}\n"))
        .satisfiesExactly(
            name -> assertThat(name).contains("'name' must be default, not the string 'prod'"),
            size -> assertThat(size).contains("must be between 1 and 29, not 31"));
    assertThat(
            problems(HEADER + "Secret\nmetadata: {name: s}\nspec: {file: no, environment: NO}\n"))
        .containsExactly(
            "all.yml:4:18: 'spec' must have only one content source: 'file', 'environment',"
                + " 'content' or 'base64'");
    assertThat(problems(HEADER + "Cluster\nmetadata: {name: default}\nspec: {subnetSize: 4}\n"))
        .singleElement()
        .asString()
        .contains("must be between 8 and 29, not 4");
    assertThat(problems(HEADER + "Secret\nmetadata: {name: s}\nspec: {file: no}\n"))
        .containsExactly("all.yml:4:14: the file /git/no does not exist");
    assertThat(problems(HEADER + "Secret\nmetadata: {name: s}\nspec: {environment: NO}\n"))
        .containsExactly("all.yml:4:21: environment variable NO is not set");
    assertThat(problems(HEADER + "Stack\nmetadata: {name: s}\n"))
        .singleElement()
        .asString()
        .startsWith("all.yml:1:1: the document must have exactly one of 'spec'");
  }

  @Test
  void supportsEveryKindThatTheEditorSchemaLists() {
    Tree manifest = JsonReader.read(Schemas.read("manifest.schema.json")).at("then");
    List<String> kinds = manifest.at("properties").at("kind").at("enum").strings();

    assertThat(problems(HEADER + "Unheard\n"))
        .singleElement()
        .asString()
        .endsWith("valid kinds are " + String.join(", ", new TreeSet<>(kinds)));
    assertThat(manifest.at("allOf").items())
        .map(rule -> rule.at("then").at("$ref").text())
        .isEqualTo(kinds.stream().map(Schemas::fileNameOf).toList());
    assertThat(kinds)
        .allSatisfy(kind ->
            assertThat(problems(HEADER + kind + "\nmetadata: 5\n"))
                .contains("all.yml:3:11: 'metadata' must be a mapping, not 5"));
  }

  @Test
  void errorsInComposeContentPointToContainingFile() {
    assertThat(
            problems(
                HEADER
                    + """
                    Stack
                    metadata: {name: s}
                    spec:
                      services:
                        web:
                          imgae: x
                    """))
        .anyMatch(problem -> problem.startsWith("all.yml:7:7: unknown key 'imgae'"));
    ReadResult included =
        read(
            Map.of("/git/app/s.yml", "services:\n  web: {imgae: x}\n"),
            file("app/set.yml", HEADER + "Stack\nmetadata: {name: s}\nfile: s.yml\n"));
    assertThat(problems(included))
        .anyMatch(problem -> problem.startsWith("app/s.yml:2:9: unknown key 'imgae'"));
    assertThat(included.sources()).anyMatch(source -> source.name().equals("app/s.yml"));
  }

  @Test
  void rejectsDuplicateDefinitions() {
    ManifestFile a = file("a.yml", HEADER + "Config\nmetadata: {name: c}\nspec: {content: x}\n");
    ManifestFile b = file("b.yml", HEADER + "Config\nmetadata: {name: c}\nspec: {content: x}\n");
    assertThat(problems(read(Map.of(), a, b)))
        .containsExactly("b.yml:3:18: Config 'c' is already defined in a.yml:3");
    assertThat(
            problems(
                read(
                    Map.of(),
                    file("x/a.yml", "services: {a: {image: x}}"),
                    file("x/b.yml", "services: {a: {image: x}}"))))
        .containsExactly(
            "x/b.yml:1:1: Stack 'x' is already defined in x/a.yml:1; to merge several Compose files into one stack, list them in COMPOSE_FILE in .env");
  }

  @Test
  void rejectsFilesThatAreNotValidManifests() {
    assertThat(problems("scrape_configs: []\n"))
        .singleElement()
        .asString()
        .startsWith("all.yml:1:1: this file is not a manifest");
    assertThat(problems("# nothing\n---\n---\n")).containsExactly("all.yml: no manifests found");
    assertThat(problems("services: {a: {image: x}}\n---\nservices: {b: {image: x}}\n"))
        .singleElement()
        .asString()
        .startsWith("all.yml:3:1: a file can contain only one Compose document");
  }

  @Test
  void rejectsEntireSetIfOneFileIsInvalid() {
    assertThat(
            read(
                Map.of(),
                file("a.yml", HEADER + "Node\nmetadata: {name: n}\n"),
                file("b.yml", "services: 5")))
        .isInstanceOf(ReadResult.Rejected.class);
  }

  @Test
  void warnsAboutInlineSecretContent() {
    ReadResult result =
        read(
            Map.of(),
            file("a.yml", HEADER + "Secret\nmetadata: {name: s}\nspec: {content: hunter2}\n"));
    assertThat(state(result).secrets()).hasSize(1);
    assertThat(problems(result)).singleElement().asString().contains("can read the secret");
  }

  @Test
  void distinguishesNativeDocumentsFromComposeFiles() {
    assertThat(ApplySetReader.isNative("# x\napiVersion: skep.dev/v1\n")).isTrue();
    assertThat(ApplySetReader.isNative(" {\"apiVersion\": \"skep.dev/v1\"}")).isTrue();
    assertThat(ApplySetReader.isNative("services:\n  a:\n    labels: {apiVersion: 1}\n")).isFalse();
  }

  @Test
  void readNamesDoesNotRequireReferencedFilesOrVariables() {
    Inputs none = new Inputs(Map.of(), Map.of());
    ReadResult result =
        ApplySetReader.readNames(
            List.of(
                file(
                    "all.yml",
                    HEADER
                        + """
                        Secret
                        metadata: {name: key}
                        spec: {file: gone.txt}
                        ---
                        apiVersion: skep.dev/v1
                        kind: Config
                        metadata: {name: motd}
                        spec: {environment: GONE}
                        ---
                        apiVersion: skep.dev/v1
                        kind: Stack
                        metadata: {name: shop}
                        file: parts/shop.yml
                        """),
                file("parts/shop.yml", "services: {web: {image: 'web:${TAG:?must be set}'}}"),
                file("blog/stack.yml", "services: {blog: {image: blog, env_file: gone.env}}"),
                file("blog/prometheus.yml", "global: {}")),
            none,
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(problems(result)).isEmpty();
    DesiredObjects names = state(result);
    assertThat(names.secrets())
        .containsExactly(new DesiredPayload("key", Map.of(), true, Bytes.EMPTY));
    assertThat(names.configs())
        .containsExactly(new DesiredPayload("motd", Map.of(), true, Bytes.EMPTY));
    assertThat(names.stacks()).extracting(DesiredStack::name).containsExactly("blog", "shop");
  }

  @Test
  void readNamesRejectsUnknownKind() {
    ReadResult result =
        ApplySetReader.readNames(
            List.of(file("all.yml", HEADER + "Sekret\nmetadata: {name: key}\n")),
            new Inputs(Map.of(), Map.of()),
            new ReadOptions("", "", FeatureCheck.SKIPPED));
    assertThat(problems(result)).hasSize(1);
  }

  @Test
  void extendedFileIsStackOnlyIfItHasName() {
    String base = "services: {web: {image: 'web:1'}}\n";
    String named = "name: base\n" + base;
    ManifestFile shop =
        file(
            "shop/compose.yml",
            "services: {web: {extends: {file: ../base/compose.yml, service: web}}}\n");

    assertThat(
            problems(
                read(Map.of("/git/base/compose.yml", base), shop, file("base/compose.yml", base))))
        .singleElement()
        .asString()
        .contains("base/compose.yml", "another manifest uses this file");
    assertThat(state(read(Map.of("/git/base/compose.yml", base), shop)).stacks()).hasSize(1);
    assertThat(
            state(
                    read(
                        Map.of("/git/base/compose.yml", named),
                        shop,
                        file("base/compose.yml", named)))
                .stacks())
        .hasSize(2);
  }

  @Test
  void rejectsEncryptedEnvFile() {
    ReadResult result =
        read(
            Map.of(
                "/git/shop/app.env", "A=ENC[AES256_GCM,data:a]\nsops_mac=ENC[AES256_GCM,data:b]\n"),
            file("shop/compose.yml", "services: {web: {image: 'web:1', env_file: app.env}}\n"));

    assertThat(problems(result)).singleElement().asString().contains("the file is encrypted");
  }

  @Test
  void rejectsManifestEncryptedWithSops() {
    String text = HEADER + "Secret\nmetadata: {name: a}\nsops: {mac: 'ENC[AES256_GCM,data:b]'}\n";

    assertThat(problems(text)).singleElement().asString().contains("encrypted with SOPS");
  }
}
