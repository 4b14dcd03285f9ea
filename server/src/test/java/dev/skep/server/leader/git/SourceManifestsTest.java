package dev.skep.server.leader.git;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.manifests.ReadResult;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.eclipse.jgit.dircache.DirCache;
import org.eclipse.jgit.dircache.DirCacheBuilder;
import org.eclipse.jgit.dircache.DirCacheEntry;
import org.eclipse.jgit.internal.storage.dfs.DfsRepositoryDescription;
import org.eclipse.jgit.internal.storage.dfs.InMemoryRepository;
import org.eclipse.jgit.lib.CommitBuilder;
import org.eclipse.jgit.lib.Constants;
import org.eclipse.jgit.lib.FileMode;
import org.eclipse.jgit.lib.ObjectId;
import org.eclipse.jgit.lib.ObjectInserter;
import org.eclipse.jgit.lib.PersonIdent;
import org.eclipse.jgit.lib.Repository;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commits whose content differs from what their author sees in a checkout. */
class SourceManifestsTest {
  private static final String SUBMODULE = "(submodule)";
  private static final String LINK = "-> ";
  private static final String STACK =
      """
      services:
        web:
          image: web:1
          configs: [page]
          env_file: [{path: web.env, required: false}]
      configs:
        page: {file: ../../assets/page.txt}
      """;

  private final Map<String, String> files =
      new TreeMap<>(Map.of("prod/shop/stack.yml", STACK, "assets/page.txt", "$Id$\n"));

  /** Returns the problems of a commit with the files, or an empty string if it is accepted. */
  private String problems() throws IOException {
    ReadResult result = read();
    return result instanceof ReadResult.Accepted ? "" : result.problems().toString();
  }

  private ReadResult read() throws IOException {
    return withCommit(source -> source.read(true, Set.of(new ObjectName(Kind.STACK, "old"))));
  }

  private <T> T withCommit(Function<SourceManifests, T> reader) throws IOException {
    try (Repository repository = new InMemoryRepository(new DfsRepositoryDescription("test"));
        ObjectInserter objects = repository.newObjectInserter()) {
      DirCache index = DirCache.newInCore();
      DirCacheBuilder builder = index.builder();
      for (Map.Entry<String, String> file : files.entrySet()) {
        String content = file.getValue();
        DirCacheEntry entry = new DirCacheEntry(file.getKey());
        entry.setFileMode(
            content.equals(SUBMODULE)
                ? FileMode.GITLINK
                : content.startsWith(LINK)
                    ? FileMode.SYMLINK
                    : content.startsWith("#!") ? FileMode.EXECUTABLE_FILE : FileMode.REGULAR_FILE);
        entry.setObjectId(
            objects.insert(Constants.OBJ_BLOB, content.replace(LINK, "").getBytes(UTF_8)));
        builder.add(entry);
      }
      builder.finish();
      CommitBuilder commit = new CommitBuilder();
      commit.setTreeId(index.writeTree(objects));
      commit.setAuthor(new PersonIdent("Ann", "ann@example.com"));
      commit.setCommitter(commit.getAuthor());
      ObjectId id = objects.insert(commit);
      objects.flush();
      GitSourceSpec spec = GitSourceSpec.of("https://git.example/a", "prod").withPath("prod");
      return reader.apply(new SourceManifests(spec.withPrune(true), new Checkout(repository, id)));
    }
  }

  private void assertProblem(String expected) throws IOException {
    if (expected.equals("none")) {
      assertThat(problems()).isEmpty();
    } else {
      assertThat(problems()).contains(expected);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prod/blog         | (submodule)      | blog': it is a submodule
          prod/blog.yml     | (submodule)      | prod/blog.yml is a submodule
          prod/.hidden/blog | (submodule)      | none
          prod/ignored      | (submodule)      | none
          other/blog        | (submodule)      | none
          prod/blog         | -> ../lib        | links to directories are not followed
          prod/self         | -> .             | links to directories are not followed
          prod/blog         | -> ../vendor/a   | vendor is a submodule
          prod/blog         | -> ../../blog    | outside the repository
          prod/blog         | -> /srv/blog     | outside the repository
          prod/blog.yml     | -> missing.yml   | does not exist
          prod/shop/web.env | -> ../../vendor/a | vendor is a submodule
          prod/ignored      | -> ../lib        | none
          prod/assets       | -> ../assets     | none
          prod/README       | -> ../lib/x.yml  | none
          prod/blog         | -> ../missing    | is not in the commit
          prod/ignored      | -> ../missing    | none
          prod/blog.yml     | version https://git-lfs.github.com/spec/v1 | Git LFS
          prod/shop/web.env | version https://git-lfs.github.com/spec/v1 | Git LFS
          prod/.skepignore  | version https://git-lfs.github.com/spec/v1 | Git LFS
          assets/page.txt   | version https://git-lfs.github.com/spec/v1 | Git LFS
          prod/logo.png     | version https://git-lfs.github.com/spec/v1 | none
          assets/page.txt   | /annex/objects/SHA256E-s1--00.txt          | git-annex
          """)
  void entryIsRejectedOnlyIfItMattersToTheSource(String path, String content, String expected)
      throws IOException {
    files.putAll(Map.of("prod/.skepignore", "ignored", "vendor", SUBMODULE, "lib/x.yml", STACK));
    files.put(path, content);

    assertProblem(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''      | *.txt filter=git-crypt               | filter=git-crypt
          ''      | assets/** filter=crypt               | filter=crypt
          assets/ | /page.txt filter=crypt               | filter=crypt
          prod/   | *.yml filter=crypt                   | filter=crypt
          ''      | [attr]hide filter=crypt;*.txt hide   | filter=crypt
          ''      | *.txt working-tree-encoding=UTF-16LE | working-tree-encoding=UTF-16LE
          ''      | * text=auto eol=crlf                 | eol=crlf
          ''      | *.txt ident                          | (ident)
          ''      | *a*a*a*a*b text                      | simplify it
          prod/   | *.txt filter=crypt                   | none
          ''      | /page.txt filter=crypt               | none
          ''      | assets filter=crypt                  | none
          ''      | *.txt filter=crypt;page.* -filter    | none
          ''      | *.txt filter=lfs                     | none
          ''      | *.txt working-tree-encoding=UTF-8    | none
          ''      | *.yml eol=crlf ident                 | none
          ''      | * eol=crlf;*.txt binary              | none
          ''      | * text=auto eol=lf                   | none
          """)
  void attributeIsRejectedOnlyIfItChangesAFileThatIsRead(
      String directory, String lines, String expected) throws IOException {
    files.put(directory + ".gitattributes", lines.replace(';', '\n'));

    assertProblem(expected);
  }

  @Test
  void attributesOfALinksTargetApply() throws IOException {
    files.put("assets/page.txt", LINK + "../vault/page");
    files.putAll(Map.of("vault/page", "encrypted", "vault/.gitattributes", "* filter=crypt"));

    assertProblem("filter=crypt");
  }

  @Test
  void directoryThatIsTooDeepIsNotSkipped() throws IOException {
    files.put("prod/" + "a/".repeat(40) + "stack.yml", STACK);

    assertProblem("nested too deeply");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prod/old/stack.YML      | services: {a: {image: a}}           | none
          prod/old/stack.Yaml     | services: {a: {imag: a}}            | imag
          prod/old/stack.ymal     | services: {a: {image: a}}           | defines stack old
          'prod/old/stack.yml '   | services: {a: {image: a}}           | defines stack old
          prod/old/stack.yml.txt  | services: {a: {image: a}}           | defines stack old
          prod/old/stack          | services: {a: {image: a}}           | defines stack old
          prod/old/stack.json     | {"services": {"a": {"image": "a"}}} | defines stack old
          prod/stack.yam          | {name: old, services: {}}           | defines stack old
          prod/shop/stack.yml.bak | services: {a: {image: a}}           | none
          prod/new/stack.yml.dist | services: {a: {image: a}}           | none
          prod/old/package.json   | {"name": "old", "version": "1"}     | none
          prod/old/README.md      | It had these services: a, b: c      | none
          other/old/stack.ymal    | services: {a: {image: a}}           | none
          """)
  void misnamedManifestDoesNotPruneItsObjects(String path, String content, String expected)
      throws IOException {
    files.put(path, content);

    assertProblem(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ./conf       | app.yml | route: [a]                | none
          ./conf       | link    | -> ../stack.yml           | none
          ../../assets | a       | a                         | none
          ../..        | a       | a                         | none
          .            | app.yml | a: b                      | none
          ./conf/a.yml | a.yml   | apiVersion: 1             | none
          ./conf       | a.yml   | apiVersion: skep.dev/v1   | missing
          ../../assets | a.yml   | apiVersion: 1             | .skepignore
          ./conf       | a.yml   | services: {a: {image: 1}} | none
          .            | a.yml   | services: {a: {image: 1}} | image
          ./conf       | link    | -> ../../../assets/page.txt | leaves the project directory
          ./conf       | .link   | -> /etc/passwd            | outside the repository
          ./conf       | .link   | -> none                   | target does not exist
          ./conf       | .link   | -> .                      | loop of symbolic links
          ./conf       | .lib    | (submodule)               | is a submodule
          ./none       | a       | a                         | prod/shop/none does not exist
          ../../..     | a       | a                         | outside the repository
          """)
  void relativeMountIsReadFromTheCommit(String source, String name, String content, String expected)
      throws IOException {
    files.put(
        "prod/shop/stack.yml",
        "services: {web: {image: web, volumes: ['%s:/c:ro']}}".formatted(source));
    files.put("prod/shop/conf/" + name, content);

    assertProblem(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "serv",
        "name: old",
        "services: [a]",
        "services: {a: {ima",
        "servces: {a: {image: a}}",
        "apiVersoin: a\nkind: Stack"
      })
  void damagedManifestInAMountedDirectoryPreventsPruning(String text) throws IOException {
    files.put("prod/shop/stack.yml", "services: {web: {image: web, volumes: ['../old:/c:ro']}}");
    files.put("prod/old/stack.yml", text);

    assertThat(problems()).contains("prod/old/stack.yml", "stack old, so nothing was pruned");
    ReadResult withoutPruning = withCommit(source -> source.read(true, Set.of()));
    assertThat(withoutPruning).isInstanceOf(ReadResult.Accepted.class);

    files.put("prod/.skepignore", "old/stack.yml");
    assertThat(problems()).isEmpty();
  }

  @Test
  void mountedYamlFilesDeclareNoObjects() throws IOException {
    files.put("prod/shop/stack.yml", "services: {web: {image: web, volumes: ['./conf:/c:ro']}}");
    files.putAll(Map.of("prod/shop/conf/a.yml", "version: 1", "prod/shop/conf/b.yml", "{{ ["));

    assertThat(withCommit(SourceManifests::names))
        .contains(Set.of(new ObjectName(Kind.STACK, "shop")));
  }

  @Test
  void dotEnvFilesCannotExpandWithoutLimit() throws IOException {
    String doubling = "A=" + "x".repeat(900) + "\n" + "A=$A$A\n".repeat(8) + "B=$A$A\n";
    for (int i = 0; i < 30; i++) {
      files.put("prod/s" + i + "/stack.yml", "services: {web: {image: web}}");
      files.put("prod/s" + i + "/.env", doubling);
    }

    assertProblem("the .env files expand to more than");
  }

  @Test
  void encryptedDotEnvMustBeRenamed() throws IOException {
    files.put("prod/shop/.env", "age-encryption.org/v1\n");

    assertProblem("under a name other than .env");
  }

  @Test
  void mountedScriptStaysExecutable() throws IOException {
    files.put("prod/shop/stack.yml", "services: {web: {image: web, volumes: ['./bin:/b:ro']}}");
    files.putAll(Map.of("prod/shop/bin/run", "#!/bin/sh", "prod/shop/bin/sub/data", "a"));

    Bytes archive = ((ReadResult.Accepted) read()).stack().secrets().getFirst().content();

    assertThat(FileArchive.decode(archive).entries())
        .map(entry -> "%s %o".formatted(entry.path(), entry.mode()))
        .containsExactly(" 755", "run 755", "sub 755", "sub/data 644");
  }

  @ParameterizedTest
  @ValueSource(strings = {SUBMODULE, "-> /etc", "version https://git-lfs.github.com/spec/v1"})
  void unreadableEntryInABuildContextIsSkipped(String content) throws IOException {
    files.put("prod/shop/stack.yml", "services: {web: {image: web, build: app}}");
    files.putAll(Map.of("prod/shop/app/lib", content, "prod/shop/app/a.yml", content));

    ReadResult result = withCommit(source -> source.read(true, Set.of()));

    assertThat(result).isInstanceOf(ReadResult.Accepted.class);
  }

  @Test
  void stacksThatMountEachOtherAreBothDeployed() throws IOException {
    files.put("prod/shop/stack.yml", "services: {a: {image: a, volumes: ['../old:/c:ro']}}");
    files.put("prod/old/stack.yml", "services: {a: {image: a, volumes: ['../shop:/c:ro']}}");
    files.put("prod/old/app.yml", "apiVersion: 1");

    assertThat(((ReadResult.Accepted) read()).state().stacks()).hasSize(2);
  }

  @Test
  void contentCannotHideAStack() throws IOException {
    files.put("prod/shop/stack.yml", "services: {a: {image: a, build: app}}");
    files.put("prod/shop/app/compose.yml", "services: {a: {image: a, build: ../../old}}");
    files.put("prod/old/stack.yml", "services: {a: {image: a}}");

    assertThat(((ReadResult.Accepted) read()).state().stacks())
        .map(DesiredStack::name)
        .containsExactly("old", "shop");
  }

  @ParameterizedTest
  @CsvSource({"prod/.env, shop/", "prod/shop/.env, ./"})
  void composeFileSelectsTheFilesOfAProject(String dotEnv, String prefix) throws IOException {
    files.put(
        dotEnv, "TAG=2\nCOMPOSE_FILE=%1$sstack.yml:%1$slive.yml:%1$slocal.yml".formatted(prefix));
    files.put("prod/.skepignore", "local.yml");
    files.put("prod/shop/live.yml", "name: live\nservices: {web: {image: 'web:$TAG'}}");
    files.put("prod/shop/dev.yml", "services: {web: {image: 'web:dev'}}");

    assertProblem("none");
    assertThat(((ReadResult.Accepted) read()).stack().services())
        .map(spec -> spec.task().container().image())
        .containsExactly("web:2");
    assertThat(withCommit(SourceManifests::names))
        .contains(Set.of(new ObjectName(Kind.STACK, "live")));

    files.put("prod/shop/dev.yml", "name: old\nservices: {web: {image: web}}");
    assertProblem("defines stack old, so nothing was pruned");
    files.remove("prod/shop/live.yml");
    assertProblem("the COMPOSE_FILE entry prod/shop/live.yml does not exist");
  }

  @Test
  void stackManifestTakesPrecedenceOverComposeFile() throws IOException {
    files.put("prod/shop/.env", "COMPOSE_FILE=stack.yml:missing.yml");
    files.put(
        "prod/all.yml",
        "{apiVersion: skep.dev/v1, kind: Stack, metadata: {name: a}, file: shop/stack.yml}");

    assertThat(withCommit(SourceManifests::names))
        .contains(Set.of(new ObjectName(Kind.STACK, "a")));
  }

  private static String withVolumes(String mounts) {
    return "services: {web: {image: web, volumes: [%s]}}".formatted(mounts);
  }

  @Test
  void rejectsWritableDirectoryThatALinkShares() throws IOException {
    files.put("prod/shop/data/seed", "a");
    files.put("prod/shop/link", LINK + "data");
    files.put("prod/shop/stack.yml", withVolumes("./data/new:/a, ./link/new:/b"));
    assertProblem("share files through a symbolic link");

    files.put("prod/shop/stack.yml", withVolumes("./link:/a"));
    assertProblem("none");

    files.put("prod/blog/stack.yml", withVolumes("../shop/data:/a"));
    assertProblem("each stack would get its own copy");
  }

  @Test
  void initialContentOfAVolumeIsNotReadAsManifests() throws IOException {
    files.put("prod/shop/stack.yml", withVolumes("./data:/a"));
    files.put("prod/shop/data/settings.yml", "theme: dark");
    files.put("prod/shop/data/compose.yml", "services: {other: {image: other}}");

    assertProblem("none");
    assertThat(withCommit(SourceManifests::names))
        .contains(Set.of(new ObjectName(Kind.STACK, "shop")));
  }

  @Test
  void writableMountsBecomeVolumes() throws IOException {
    files.put(
        "prod/shop/stack.yml",
        "services: {web: {image: web, volumes: [./conf:/c, ./ignored:/d, ./a.ini:/a]}}");
    files.put("prod/shop/conf/app.conf", "a");
    files.put("prod/shop/a.ini", "a");
    assertProblem("none");

    ReadResult result =
        withCommit(source ->
            new SourceManifests(source.spec().withRelativeMounts("volume"), source.checkout())
                .read(true, Set.of()));

    assertThat(result.problems()).isEmpty();
    assertThat(((ReadResult.Accepted) result).stack().services().getFirst().secrets())
        .hasSize(3)
        .noneMatch(file -> file.fillsVolume().isEmpty());
  }
}
