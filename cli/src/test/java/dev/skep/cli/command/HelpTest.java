package dev.skep.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.HealthReason;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SkepVersion;
import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.help.HelpPage;
import dev.skep.manifests.values.CommandLine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;

/** Tests help pages, suggestions for mistyped commands, and completion candidates. */
public class HelpTest {
  /** Matches the arguments of the skep command in a line of shell code. */
  private static final Pattern SKEP_CALL = Pattern.compile("^[^#]*?\\bskep ([^<>|)]*)");

  @TempDir private Path directory;

  private record Result(int code, String out, String err) {}

  static Invocation invocation(Path directory, PrintStream out, PrintStream err) {
    return new Invocation(
        InputStream.nullInputStream(),
        out,
        err,
        false,
        Map.of(Invocation.SOCKET_VARIABLE, directory.resolve("s").toString()),
        directory,
        InstantSource.system(),
        _ -> {},
        _ -> () -> {});
  }

  public static RootCommand root() {
    return new RootCommand(invocation(Path.of("/"), System.out, System.err));
  }

  /** Returns a command and all commands below it, depth first. */
  public static Stream<CommandSpec> tree(CommandSpec command) {
    return Stream.concat(
        Stream.of(command), HelpPage.subcommands(command).stream().flatMap(HelpTest::tree));
  }

  static Stream<String> commandNames() {
    return tree(root().commandLine().getCommandSpec()).map(CommandSpec::qualifiedName);
  }

  private Result skep(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int code =
        RootCommand.run(
            invocation(
                directory, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8)),
            line.split(" ", -1));
    return new Result(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  /** Returns the candidates for a command line in which {@code _} marks the cursor. */
  private String complete(String line) {
    Result result = skep("__complete " + line.substring(0, line.length() - 1));
    assertThat(result.err()).isEmpty();
    return String.join(" ", result.out().lines().map(item -> item.split("\t")[0]).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"--version", "-v"})
  void printsVersionWithoutDaemon(String option) {
    assertThat(skep(option))
        .isEqualTo(new Result(0, "skep version " + SkepVersion.current() + "\n", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "rollback stack, stack rollback",
    "backup create, cluster backup",
    "backup restore, cluster restore",
    "config -f stack.yml, render",
    "--context prod rollback stack, stack rollback",
    "stack down, stack rm"
  })
  void acceptsOtherSpellings(String other, String preferred) {
    assertThat(skep(other + " --help")).isEqualTo(skep(preferred + " --help"));
  }

  @Test
  void groupsCommandsInTopLevelHelp() {
    assertThat(skep("help").out())
        .containsSubsequence(
            "Deploy Commands:\n  apply ",
            "Monitoring Commands:\n  status ",
            "Management Commands:\n  cluster ",
            "Examples:");
  }

  @ParameterizedTest
  @CsvSource({"service create nginx, service create", "exec web echo hello, exec"})
  void helpNeverRunsTheCommand(String words, String command) {
    assertThat(skep("help " + words)).isEqualTo(skep(command + " --help"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--socket ", "--socket="})
  void acceptsSocketOptionBeforeCommand(String option) throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(directory.resolve("other"))) {
      daemon.json("DELETE /services/web", 200, "{}");
      daemon.json("GET /services", 200, "[{\"name\":\"web\"}]");

      assertThat(skep(option + daemon.socket() + " service rm web").out()).isEqualTo("web\n");
      assertThat(complete(option + daemon.socket() + " service rm _")).isEqualTo("web");
    }
  }

  @ParameterizedTest
  @MethodSource("commandNames")
  void everyCommandHasHelpWithValidExamples(String name) throws Exception {
    String words = name.substring("skep".length());
    Result help = skep((words + " --help").strip());

    assertThat(help.code()).isZero();
    assertThat(help.out()).startsWith("Usage: " + name).contains("\nExamples:\n");
    assertThat(skep("help" + words)).isEqualTo(help);
    List<String> calls =
        help.out()
            .substring(help.out().indexOf("\nExamples:\n"))
            .lines()
            .filter(line -> line.startsWith("  "))
            .flatMap(line -> SKEP_CALL.matcher(line).results().map(match -> match.group(1)))
            .toList();
    assertThat(calls).isNotEmpty().allMatch(call -> (" " + call).startsWith(words));
    for (String call : calls) {
      parse(call);
    }
  }

  private void parse(String call) throws Exception {
    String[] arguments = CommandLine.split(call).toArray(String[]::new);
    root().commandLineFor(arguments).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(arguments);
  }

  @Test
  void remediesOfHealthReasonsAreValidCommands() throws Exception {
    List<String> commands =
        Stream.of(HealthReason.values())
            .map(reason -> reason.remedy(Kind.SERVICE, "web").command())
            .filter(command -> command.startsWith("skep "))
            .distinct()
            .toList();
    assertThat(commands).isNotEmpty();
    for (String command : commands) {
      parse(command.substring("skep ".length()));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          aply -f x.yml       | unknown command 'aply' for 'skep'; did you mean 'apply'?
          servce --help       | unknown command 'servce' for 'skep'; did you mean 'service'?
          help servce         | unknown command 'servce' for 'skep'; did you mean 'service'?
          service scael web=2 | unknown command 'scael' for 'skep service'; did you mean 'scale'?
          dash                | unknown command 'dash' for 'skep'; did you mean 'dashboard'?
          deploy              | unknown command 'deploy' for 'skep'; did you mean 'skep apply' or 'skep stack deploy'?
          event               | unknown command 'event' for 'skep'; did you mean 'events'?
          node cordon n       | unknown command 'cordon' for 'skep node'; did you mean 'skep node update --availability pause NODE'?
          service redeploy web | unknown command 'redeploy' for 'skep service'; did you mean 'skep service restart SERVICE'?
          restart service web | unknown command 'restart' for 'skep'; did you mean 'skep service restart'?
          rollback service x  | unknown command 'rollback' for 'skep'; did you mean 'skep service rollback'?
          list nodes          | unknown command 'list' for 'skep'; did you mean 'skep node ls'?
          service delete web  | unknown command 'delete' for 'skep service'; did you mean 'rm'?
          service lsit        | unknown command 'lsit' for 'skep service'; did you mean 'list'?
          service down web    | unknown command 'down' for 'skep service'
          stack describe shop | unknown command 'describe' for 'skep stack'; did you mean 'skep describe stack NAME'?
          cluster unlock      | unknown command 'unlock' for 'skep cluster'; did you mean 'skep swarm unlock'?
          swarm upgrade       | unknown command 'upgrade' for 'skep swarm'; did you mean 'skep cluster upgrade'?
          image build         | unknown command 'build' for 'skep image'; did you mean 'skep apply --build'?
          image frobnicate    | unknown command 'frobnicate' for 'skep image'
          -H ssh://a aply     | unknown command 'aply' for 'skep'; did you mean 'apply'?
          frobnicate          | unknown command 'frobnicate' for 'skep'
          apply --wiat        | unknown option '--wiat'; did you mean '--wait'?
          apply stack.yml     | unexpected argument 'stack.yml'; did you mean '-f stack.yml'?
          rollback shop       | unknown command 'rollback' for 'skep'; did you mean 'skep stack rollback' or 'skep service rollback'?
          node update --label a=b n | unknown option '--label'; did you mean '--label-add' or '--label-rm'?
          """)
  void suggestsSimilarCommandOrOption(String line, String message) {
    Result result = skep(line);

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).startsWith("Error: " + message + "\nSee 'skep ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          se_                            | service secret
          help service sc_               | scale
          help service scale _           | ''
          swarm join-token _             | worker manager
          node update --av_              | --availability
          node update --availability _   | active pause drain
          node update --availability=d_  | --availability=drain
          service ls -o j_               | json
          apply -f _                     | :files
          apply --stack _                | shop
          describe se_                   | secret set service
          describe service _             | web worker
          service inspect w_             | web worker
          service rm web _               | worker
          service ps --format x we_      | web
          service scale we_              | web=
          logs _                         | shop web worker
          exec -it we_                   | web
          exec web _                     | ''
          exec web._                     | web.1
          cp we_                         | web: :files
          secret create _                | ''
          nonsense _                     | ''
          """)
  void completesCommandsOptionsAndObjectNames(String line, String expected) throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(directory.resolve("s"))) {
      daemon.json(
          "GET /tasks",
          200,
          "[{\"name\":\"web.1\",\"state\":\"running\"},{\"name\":\"web.2\",\"state\":\"failed\"}]");
      daemon.json("GET /stacks", 200, "[{\"name\":\"shop\"}]");
      daemon.json(
          "GET /services", 200, "[{\"name\":\"web\"},{\"name\":\"worker\"},{\"name\":\"w x\"}]");

      assertThat(complete(line)).isEqualTo(expected);
    }
  }

  @Test
  void completionPrintsNothingWhenDaemonIsUnreachable() {
    assertThat(complete("service ps _")).isEmpty();
  }
}
