package dev.skep.cli.command.base;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.client.DaemonTarget;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Selects the daemon for a command from its options, the environment and the current context. */
public final class ConnectionOptions {
  public static final String SOCKET = "--socket";
  public static final String HOST = "-H";
  public static final String CONTEXT = "--context";

  /** The names of the options. */
  public static final List<String> NAMES = List.of(SOCKET, HOST, CONTEXT);

  /** The environment variables that replace the current context, in order of precedence. */
  private static final List<Variable> VARIABLES =
      List.of(
          new Variable("SKEP_HOST", HOST),
          new Variable(Invocation.SOCKET_VARIABLE, SOCKET),
          new Variable("SKEP_CONTEXT", CONTEXT));

  private record Variable(String name, String option) {}

  private ConnectionOptions() {}

  /** Returns the name of the environment variable that overrides the current context, if any. */
  public static Optional<String> overridingVariable(Map<String, String> environment) {
    return findVariable(environment).map(Variable::name);
  }

  private static Optional<Variable> findVariable(Map<String, String> environment) {
    return VARIABLES.stream()
        .filter(variable -> !environment.getOrDefault(variable.name(), "").isEmpty())
        .findFirst();
  }

  /**
   * Returns the hosts and the token to use.
   *
   * @param options the values of the {@linkplain #NAMES options} on the command line, by name
   * @throws CliException if the options conflict, or a host, context or token is invalid
   */
  static DaemonTarget resolve(Map<String, String> options, Map<String, String> environment) {
    if (options.size() > 1) {
      throw CliException.usage("use only one of --context, -H and --socket");
    }
    for (String option : NAMES) {
      if (options.containsKey(option)) {
        return resolve(option, option, options.getOrDefault(option, ""), environment);
      }
    }
    Optional<Variable> variable = findVariable(environment);
    if (variable.isPresent()) {
      String name = variable.get().name();
      return resolve(
          variable.get().option(), name, environment.getOrDefault(name, ""), environment);
    }
    return resolve(
        CONTEXT, "the current context", new ContextStore(environment).current(), environment);
  }

  /**
   * Resolves the value of an option.
   *
   * @param source the option or variable that the value came from, for error messages
   */
  private static DaemonTarget resolve(
      String option, String source, String value, Map<String, String> environment) {
    if (value.isEmpty()) {
      // An unset shell variable must not send the command to another cluster.
      throw CliException.usage(source + " must not be empty");
    }
    if (option.equals(CONTEXT)) {
      ContextStore.Context context = new ContextStore(environment).get(value);
      return target(context.hosts(), context.token(), environment);
    }
    if (option.equals(SOCKET) && !value.contains("://")) {
      return DaemonTarget.local(Path.of(value));
    }
    try {
      return target(DaemonHost.parseList(value), Optional.empty(), environment);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(source + ": " + e.getMessage());
    }
  }

  private static DaemonTarget target(
      List<DaemonHost> hosts, Optional<AccessToken> stored, Map<String, String> environment) {
    String token = environment.getOrDefault("SKEP_TOKEN", "");
    if (token.isEmpty() || hosts.stream().noneMatch(DaemonHost.Https.class::isInstance)) {
      return new DaemonTarget(hosts, stored, environment);
    }
    try {
      return new DaemonTarget(hosts, Optional.of(AccessToken.parse(token)), environment);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("SKEP_TOKEN: " + e.getMessage());
    }
  }
}
