package dev.skep.cli.command.token;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.client.DaemonTarget;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.ContextStore.Context;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep login}. */
@Command(name = "login", description = "Sign in with an identity provider")
public final class LoginCommand extends Subcommand implements Callable<Integer> {
  private static final int MAX_ID_TOKEN_BYTES = 24 * 1024;

  @Parameters(
      paramLabel = "CONTEXT",
      arity = "0..1",
      description =
          "Context that stores the session (default: $SKEP_CONTEXT or the current context)")
  private String name = "";

  @Option(
      names = {"-H", "--host"},
      paramLabel = "URL",
      description =
          "Manager of a new context, as https://HOST:PORT (repeatable; default: $SKEP_HOST)")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = "--ca-pin",
      paramLabel = "PIN",
      description =
          "Hash of the cluster's CA, from 'skep describe identityprovider' (default: that of the"
              + " previous session, or $SKEP_CA_PIN)")
  private String caPin = "";

  @Option(
      names = "--provider",
      paramLabel = "NAME",
      description = "Identity provider, if the cluster has several")
  private String provider = "";

  @Option(
      names = "--no-browser",
      description = "Print a link that you can open on any device, instead of opening a browser")
  private boolean noBrowser;

  @Option(
      names = "--id-token-stdin",
      description =
          "Exchange a pipeline's ID token from standard input, and print the session's token"
              + " instead of storing it")
  private boolean idTokenStdin;

  @Option(
      names = "--docker-context",
      paramLabel = "FILE",
      description = "Also write a client certificate to a file for 'docker context import'")
  private @Nullable Path dockerContext;

  @Override
  public Integer call() throws InterruptedException {
    ContextStore store = new ContextStore(invocation().environment());
    Context context = selectContext(store);
    SignInClient client = SignInClient.connect(invocation(), context.hosts(), pinOf(context));
    Optional<DaemonClient> previous = idTokenStdin ? Optional.empty() : findSession(context);
    SignIn.Parameters request =
        SignIn.Parameters.NONE.withProvider(provider).withCertificate(dockerContext != null);
    SignIn.Result result =
        idTokenStdin
            ? client.signInPipeline(request.withIdToken(readIdToken()))
            : client.signInPerson(request, noBrowser);
    TokenView.Credentials credentials = Objects.requireNonNull(result.credentials());
    IdentityView identity = Objects.requireNonNull(result.identity());
    SessionView session = Objects.requireNonNull(identity.session());
    if (idTokenStdin) {
      println(credentials.token());
      invocation().flushOutput();
    } else {
      store.save(context.withToken(AccessToken.parse(credentials.token())));
      previous.ifPresent(this::endSession);
    }
    invocation()
        .printNotice(
            "Signed in as %s with the role %s (rule %s)."
                .formatted(identity.name(), identity.access().role().wireName(), session.rule()));
    if (!idTokenStdin) {
      advise(store, context, session);
    }
    if (dockerContext != null) {
      writeDockerContext(dockerContext, client.address(), credentials);
    }
    return ok();
  }

  private String variable(String variable) {
    return invocation().environment().getOrDefault(variable, "");
  }

  /** Returns the context to use. A pipeline's is not stored, because its runner can be shared. */
  private Context selectContext(ContextStore store) {
    String hostList =
        urls.isEmpty() && name.isEmpty() ? variable("SKEP_HOST") : String.join(",", urls);
    List<DaemonHost> hosts;
    try {
      hosts = hostList.isEmpty() ? List.of() : DaemonHost.parseList(hostList);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
    if (idTokenStdin && !hosts.isEmpty()) {
      return new Context("", hosts, Optional.empty(), Map.of());
    }
    String selected =
        Stream.of(name, variable("SKEP_CONTEXT"))
            .filter(it -> !it.isEmpty())
            .findFirst()
            .orElseGet(store::current);
    Optional<Context> existing = store.find(selected);
    if (selected.equals(ContextStore.DEFAULT) || (existing.isEmpty() && hosts.isEmpty())) {
      throw CliException.usage(
          "name a new context and its managers, as in 'skep login prod --host https://HOST:2377 --ca-pin PIN'; an administrator finds both with 'skep describe identityprovider NAME'");
    } else if (existing.isPresent() && !hosts.isEmpty() && !existing.get().hosts().equals(hosts)) {
      throw CliException.failed(
          "context '%s' has other hosts; choose another name, or remove it".formatted(selected));
    }
    return existing.orElseGet(() -> new Context(selected, hosts, Optional.empty(), Map.of()));
  }

  private String pinOf(Context context) {
    String pin =
        caPin.isEmpty()
            ? context.token().map(AccessToken::caPin).orElse(variable("SKEP_CA_PIN"))
            : caPin;
    if (!pin.matches("[0-9a-z]{50}")) {
      throw CliException.usage(
          "--ca-pin must be the 50 characters that verify the cluster; an administrator finds them with 'skep describe identityprovider NAME'");
    }
    return pin;
  }

  /** Returns a client for the context's valid session. An access token must not be overwritten. */
  private Optional<DaemonClient> findSession(Context context) {
    if (context.token().isEmpty()) {
      return Optional.empty();
    }
    DaemonClient daemon =
        new DaemonClient(
            new DaemonTarget(context.hosts(), context.token(), invocation().environment()));
    try {
      if (daemon.get("/whoami", IdentityView.class).session() == null) {
        throw CliException.failed(
            "context '%s' stores an access token, which cannot be shown again; choose another name, or remove the context"
                .formatted(context.name()));
      }
      return Optional.of(daemon);
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.UNAUTHENTICATED, DaemonException.WRONG_CLUSTER)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private void endSession(DaemonClient previous) {
    try {
      previous.post("/logout");
    } catch (DaemonException e) {
      if (!e.isTokenRejected()) {
        invocation().printNotice("warning: cannot end the previous session: " + e.getMessage());
      }
    }
  }

  /** Accepts the token itself, or the response in which GitHub Actions returns it. */
  private String readIdToken() {
    try {
      String text = new String(invocation().in().readNBytes(MAX_ID_TOKEN_BYTES), UTF_8).strip();
      String token = text.startsWith("{") ? JsonReader.read(text).at("value").text() : text;
      if (!token.isEmpty()) {
        return token;
      }
    } catch (IOException e) {
      throw CliException.failed("error reading from STDIN: " + e.getMessage());
    } catch (IllegalArgumentException _) {
      // The parser's message could quote the token.
    }
    throw CliException.failed(
        "standard input has no ID token; give the job 'id-token: write' on GitHub, or 'id_tokens' on GitLab");
  }

  private void advise(ContextStore store, Context context, SessionView session) {
    if (!session.renewable()) {
      invocation()
          .printNotice(
              "warning: the session ends in 15 minutes, because the provider issued no refresh token; an administrator can add offline_access to its scopes");
    }
    Stream.of("SKEP_TOKEN", "SKEP_HOST")
        .filter(it -> !variable(it).isEmpty())
        .forEach(
            it -> invocation().printNotice("warning: " + it + " is set and overrides the context"));
    if (!store.current().equals(context.name())) {
      invocation().printNotice("To use the session, run: skep context use " + context.name());
    }
  }

  private void writeDockerContext(Path file, String manager, TokenView.Credentials credentials) {
    Path path = invocation().directory().resolve(file).toAbsolutePath();
    try {
      Path temporary =
          PrivateFiles.createTempFile(Objects.requireNonNull(path.getParent()), ".skep", ".zip");
      try {
        DockerContextArchive.write(
            Files.newOutputStream(temporary), "session", manager, credentials);
        Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(temporary);
      }
    } catch (IOException e) {
      throw CliException.failed("cannot write " + file + ": " + TokenCreateCommand.describe(e));
    }
    invocation()
        .printNotice(
            "To use the Docker CLI, run: docker context rm -f skep; docker context import skep "
                + file);
  }
}
