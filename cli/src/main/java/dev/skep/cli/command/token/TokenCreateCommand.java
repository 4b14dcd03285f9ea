package dev.skep.cli.command.token;

import dev.skep.api.model.Quota;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.DurationConverter;
import dev.skep.cli.command.base.KeyValues;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.platform.PrivateFiles;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.QuotaSyntax;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code skep token create}. Only the token is printed to standard output. */
@Command(name = "create", description = "Create an access token and print it once")
final class TokenCreateCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "Name that identifies the token's user")
  private String name = "";

  @Option(
      names = "--role",
      required = true,
      paramLabel = "ROLE",
      description = "Role: viewer, deployer or admin")
  private String role = "";

  @Option(
      names = "--stack",
      paramLabel = "PATTERN",
      description = "Stack that a deployer manages; '*' matches any characters (repeatable)")
  private List<String> stacks = new ArrayList<>();

  @Option(
      names = "--grant",
      paramLabel = "NAME",
      description = "Exception to a deployer's limits, such as bind-mounts (repeatable)")
  private List<String> grants = new ArrayList<>();

  @Option(
      names = "--domain",
      paramLabel = "PATTERN",
      description =
          "Limit a deployer's routes to these hosts, such as '*.example.com' (repeatable)")
  private List<String> domains = new ArrayList<>();

  @Option(
      names = "--quota",
      paramLabel = "NAME=LIMIT",
      split = ",",
      description =
          "Limit a deployer's tasks, cpus, memory or stored data, as in memory=8g (repeatable)")
  private List<String> quota = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = TtlConverter.class,
      description = "Time until the token expires, such as 8h or 90d (default: no expiry)")
  private Duration ttl = Duration.ZERO;

  @Option(
      names = "--docker-context",
      paramLabel = "FILE",
      description = "Also write a client certificate to a new file for 'docker context import'")
  private @Nullable Path dockerContext;

  /** Converts a duration of at least one second. Unlike other durations, it can be in days. */
  static final class TtlConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration ttl = DurationConverter.convertWithDays(text);
      if (ttl.toSeconds() < 1) {
        throw new TypeConversionException(
            "invalid duration '" + text + "': it must be at least 1s; omit --ttl for no expiry");
      }
      return ttl;
    }
  }

  @Override
  public Integer call() {
    @Nullable Path file = dockerContext;
    TokenView.Credentials credentials = file == null ? create(false) : createWithContext(file);
    println(credentials.token());
    if (invocation().out().checkError()) {
      if (file != null) {
        delete(file);
      }
      throw revokeAfter("cannot write the token to standard output");
    }
    String hosts =
        credentials.managers().stream()
            .map(address -> "https://" + address)
            .collect(Collectors.joining(","));
    invocation()
        .printNotice(
            "Save the token now, because it cannot be shown again. To use it, set SKEP_TOKEN to it"
                + " and SKEP_HOST to "
                + hosts);
    if (file != null) {
      invocation().printNotice("To use the Docker CLI, run: docker context import skep " + file);
    }
    return ok();
  }

  private TokenView.Credentials create(boolean certificate) {
    TokenView.CreateRequest request =
        new TokenView.CreateRequest(
            name,
            role,
            stacks,
            grants,
            domains,
            QuotaView.Amounts.of(parseQuota()),
            ttl.toSeconds(),
            certificate);
    return daemon().post("/tokens", request, TokenView.Credentials.class);
  }

  private Quota parseQuota() {
    try {
      return QuotaSyntax.parse(KeyValues.parse(quota));
    } catch (InvalidValueException e) {
      throw CliException.usage("--quota: " + e.getMessage());
    }
  }

  /** Creates the file first, so that an unusable path does not leave a token behind. */
  private TokenView.Credentials createWithContext(Path file) {
    Path path = invocation().directory().resolve(file);
    try {
      PrivateFiles.createFile(path);
    } catch (IOException e) {
      throw CliException.failed("cannot create " + file + ": " + describe(e));
    }
    try {
      TokenView.Credentials credentials = create(true);
      DockerContextArchive.write(
          Files.newOutputStream(path), name, credentials.managers().getFirst(), credentials);
      return credentials;
    } catch (IOException e) {
      delete(file);
      throw revokeAfter("cannot write " + file + ": " + describe(e));
    } catch (RuntimeException e) {
      delete(file);
      throw e;
    }
  }

  private void delete(Path file) {
    if (!invocation().directory().resolve(file).toFile().delete()) {
      invocation().printNotice("warning: cannot remove " + file);
    }
  }

  /** Revokes the new token because the user did not receive it, and returns the error to report. */
  private CliException revokeAfter(String problem) {
    try {
      daemon().delete(Listing.TOKENS.path(name));
      return CliException.failed(problem + "; the token was revoked");
    } catch (DaemonException e) {
      return CliException.failed(
          "%s; run 'skep token revoke %s', because the automatic revocation failed: %s"
              .formatted(problem, name, e.getMessage()));
    }
  }

  static String describe(IOException failure) {
    return switch (failure) {
      case FileAlreadyExistsException _ -> "the file exists; remove it or use another path";
      case NoSuchFileException _ -> "no such directory";
      case AccessDeniedException _ -> "permission denied";
      default -> String.valueOf(failure.getMessage());
    };
  }
}
