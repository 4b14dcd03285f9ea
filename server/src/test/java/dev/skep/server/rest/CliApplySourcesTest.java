package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ApplySet;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an apply neither prunes nor replaces what came from other files. */
class CliApplySourcesTest {
  private static final String WEB = "services: {web: {image: 'web:1', environment: {SITE: %s}}}";

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(directory.resolve(file).resolveSibling(""));
    cli.write(file, text);
  }

  private static String network(String name) {
    return "apiVersion: skep.dev/v1\nkind: Network\nmetadata: {name: %s}\n".formatted(name);
  }

  private void writeNetworks(String parent, String... names) throws IOException {
    for (String name : names) {
      write(parent + "/" + name + ".yml", network(name));
    }
  }

  private void checkOut(String top, String url) throws IOException {
    write(
        top + "/.git/config", "[core]\n\tbare = false\n[remote \"origin\"]\n\turl = " + url + "\n");
  }

  private String run(String command) {
    CliResult result = cli.skep(command.split(" "));
    assertThat(result.code()).as(result.err()).isZero();
    return result.err();
  }

  private String refused(String command) {
    CliResult result = cli.skep(command.split(" "));
    assertThat(result.code()).as(result.out()).isEqualTo(1);
    return result.err();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private List<String> networks() {
    return state()
        .resources(Kind.NETWORK)
        .map(it -> it.meta().name())
        .filter(name -> name.length() == 1)
        .sorted()
        .toList();
  }

  /** Leaves the state as a cluster below feature level 3 stores it. */
  private void forgetSources() {
    state()
        .resources(Kind.SET)
        .map(ApplySet.class::cast)
        .forEach(set ->
            cli.manager()
                .commit(
                    new Mutation.Put(
                        set.withMembers(
                            set.members().stream().map(it -> it.withOrigin(null)).toList()))));
    state()
        .stackByName("deploy")
        .ifPresent(stack -> cli.manager().commit(new Mutation.Put(stack.withSource(""))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --set ops"})
  void pruneDeletesOnlyWhatCameFromItsDirectory(String set) throws IOException {
    writeNetworks("cluster", "a", "b");
    writeNetworks("other", "c", "d");
    run("apply -f other/c.yml" + set);
    run("apply -f other" + set);
    run("apply -f cluster" + set);
    Files.delete(directory.resolve("cluster/b.yml"));

    assertThat(run("apply -f cluster --prune" + set)).isEmpty();

    assertThat(networks()).containsExactly("a", "c", "d");
    assertThat(run("apply -f other/c.yml --prune" + set)).contains("pruning keeps network d");
    assertThat(networks()).containsExactly("a", "c", "d");
  }

  @Test
  void standardInputIsNotPartOfTheWorkingDirectory() throws IOException {
    writeNetworks(".", "a");
    assertThat(cli.answering(network("b"), "apply", "-f", "-").code()).isZero();

    run("apply -f . --prune");

    assertThat(networks()).containsExactly("a", "b");
  }

  @Test
  void anotherCheckoutOrCopyIsTheSameSourceButAnotherRepositoryIsNot() throws IOException {
    checkOut("laptop", "git@example.com:acme/cluster.git");
    checkOut("runner", "https://ci:token@example.com/acme/cluster");
    checkOut("team", "https://example.com/acme/team.git");
    writeNetworks("laptop", "a", "b", "c");
    writeNetworks("runner", "a", "b");
    writeNetworks("team", "a");
    writeNetworks("one/extra", "x", "y");
    writeNetworks("two/extra", "x");
    run("apply -f laptop");
    run("apply -f one/extra");

    run("apply -f runner --prune");
    run("apply -f two/extra --prune");
    run("apply -f team --prune");

    assertThat(networks()).containsExactly("a", "b", "x");
  }

  @Test
  void objectWithoutAnOriginIsPrunedOnlyIfItWasAppliedWithTheDirectory() throws IOException {
    writeNetworks("cluster", "a", "b");
    writeNetworks("other", "c");
    run("apply -f other/c.yml");
    run("apply -R -f cluster");
    write("cluster/shop/compose.yml", WEB.formatted("shop"));
    run("apply -R -f cluster");
    forgetSources();
    Files.delete(directory.resolve("cluster/b.yml"));
    Files.delete(directory.resolve("cluster/shop/compose.yml"));

    assertThat(run("apply -R -f cluster --prune --force")).contains("pruning keeps network c,");

    assertThat(networks()).containsExactly("a", "c");
    assertThat(state().activeStackNames()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"deploy/compose.yml", "deploy"})
  void projectWithTheSameDirectoryNameNeedsItsOwnName(String path) throws IOException {
    write("shop/deploy/compose.yml", WEB.formatted("shop"));
    write("blog/deploy/compose.yml", WEB.formatted("blog"));
    run("apply -f shop/" + path);

    assertThat(refused("apply --force -f blog/" + path))
        .contains("shop/deploy", "blog/deploy", "--stack");

    write("blog/deploy/compose.yml", "name: blog\n" + WEB.formatted("blog"));
    run("apply -f blog/" + path);
    assertThat(state().activeStackNames()).containsExactlyInAnyOrder("deploy", "blog");
  }

  @Test
  void sameProjectIsAppliedFromAnotherCheckoutOrAfterAMove() throws IOException {
    checkOut("laptop", "ssh://git@example.com:2222/acme/shop.git");
    checkOut("runner", "https://example.com/acme/shop.git");
    write("laptop/deploy/compose.yml", WEB.formatted("one"));
    write("runner/deploy/compose.yml", WEB.formatted("two"));
    write("moved/deploy/compose.yml", WEB.formatted("three"));
    run("apply -f laptop/deploy/compose.yml");

    run("apply -f runner/deploy/compose.yml");
    assertThat(refused("apply -f moved/deploy/compose.yml"))
        .contains("example.com/acme/shop.git/deploy");
    run("apply -f moved/deploy/compose.yml --stack deploy");

    write("copy/deploy/compose.yml", WEB.formatted("three").replace("web:1", "web:2"));
    run("apply -f copy/deploy/compose.yml");
  }

  @Test
  void stackWithoutASourceIsNotReplacedByUnrelatedServices() throws IOException {
    write("shop/deploy/compose.yml", WEB.formatted("shop"));
    write("blog/deploy/compose.yml", "services: {wiki: {image: wiki}}");
    run("apply -f shop/deploy/compose.yml");
    forgetSources();

    assertThat(refused("apply -f blog/deploy/compose.yml"))
        .contains("may belong to another project", "deploy_web");

    write("shop/deploy/compose.yml", WEB.formatted("changed"));
    run("apply -f shop/deploy/compose.yml");
  }
}
