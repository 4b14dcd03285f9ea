package dev.skep.cli.command.help;

import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ConnectionOptions;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.list.KindArgument;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Computes shell completion candidates: commands, options, option values and the names of objects
 * in the cluster. An argument's label determines its candidates. For example, {@code SERVICE} is
 * completed with service names, and {@code manager|worker} with these two words.
 */
public final class Completer {
  /** The hidden command that the completion scripts call with the words typed so far. */
  public static final String COMMAND = "__complete";

  /** Marker line that instructs the completion scripts to complete file names. */
  static final String FILES = ":files";

  private static final Set<String> FILE_LABELS = Set.of("FILE", "DIR", "PATH", "SOCKET");

  /**
   * Matches object names that are safe to offer as completions. Other names contain characters that
   * a shell could interpret.
   */
  private static final Pattern SAFE_NAME = Pattern.compile("[\\w.:@-]+");

  private final Invocation invocation;
  private final List<String> positionals = new ArrayList<>();
  private CommandSpec command;
  private boolean commandsOnly;
  private final Map<String, String> connectionOptions = new HashMap<>();
  private String previous = "";

  /** The incomplete last word. */
  private final String current;

  /** The option that is still waiting for its value, which is the next word on the command line. */
  private @Nullable OptionSpec pendingOption;

  private Completer(CommandLine root, Invocation invocation, String current) {
    this.current = current;
    this.command = root.getCommandSpec();
    this.invocation = invocation;
  }

  /**
   * Returns the candidates for the last word, one per line. A tab separates a candidate from its
   * optional description. Object names are omitted if the daemon is unreachable.
   *
   * @param words the words after {@code skep}; the last one is incomplete and can be empty
   */
  public static List<String> complete(CommandLine root, Invocation invocation, List<String> words) {
    String current = words.isEmpty() ? "" : words.getLast();
    Completer completer = new Completer(root, invocation, current);
    words.subList(0, Math.max(0, words.size() - 1)).forEach(completer::consume);
    return completer
        .candidates()
        .filter(candidate -> candidate.equals(FILES) || candidate.startsWith(current))
        .distinct()
        .toList();
  }

  private void consume(String word) {
    String before = previous;
    String[] parts = word.split("=", 2);
    previous = connectionOptionName(word);
    if (ConnectionOptions.NAMES.contains(before)) {
      connectionOptions.put(before, word);
      pendingOption = null;
    } else if (pendingOption != null) {
      pendingOption = null;
    } else if (parts.length > 1
        && ConnectionOptions.NAMES.contains(connectionOptionName(parts[0]))) {
      connectionOptions.put(connectionOptionName(parts[0]), parts[1]);
    } else if (word.startsWith("-")) {
      OptionSpec option = command.optionsMap().get(word);
      pendingOption = option != null && option.arity().min() > 0 ? option : null;
    } else if (command.parent() == null && word.equals("help")) {
      commandsOnly = true;
    } else if (positionals.isEmpty() && command.subcommands().containsKey(word)) {
      command = command.subcommands().get(word).getCommandSpec();
    } else {
      positionals.add(word);
    }
  }

  /** Translates {@code --host}, which selects the daemon only before the command name. */
  private String connectionOptionName(String word) {
    return word.equals("--host") && command.parent() == null ? ConnectionOptions.HOST : word;
  }

  private Stream<String> candidates() {
    if (ConnectionOptions.NAMES.contains(previous)) {
      return switch (previous) {
        case ConnectionOptions.SOCKET -> Stream.of(FILES);
        case ConnectionOptions.CONTEXT -> contexts();
        default -> Stream.of();
      };
    }
    if (pendingOption != null) {
      return values(pendingOption);
    }
    if (current.startsWith("--") && current.contains("=")) {
      String name = current.substring(0, current.indexOf('='));
      return Stream.ofNullable(command.optionsMap().get(name))
          .flatMap(this::values)
          .map(value -> value.equals(FILES) ? FILES : name + "=" + value);
    }
    if (current.startsWith("-")) {
      return command.options().stream()
          .filter(option -> !option.hidden())
          .flatMap(option ->
              Arrays.stream(option.names())
                  .map(name -> name + "\t" + String.join(" ", option.description())));
    }
    if (commandsOnly || command.userObject() instanceof CommandGroup) {
      return positionals.isEmpty()
          ? CommandGroup.summaries(command).stream()
              .map(sub -> sub.name() + "\t" + HelpPage.summary(sub.description()))
          : Stream.of();
    }
    return command.positionalParameters().stream()
        .filter(parameter -> parameter.index().contains(positionals.size()))
        // In a label such as "TASK COMMAND", only the first word is an object name.
        .filter(parameter -> positionals.isEmpty() || !parameter.paramLabel().contains(" "))
        .flatMap(this::values)
        .filter(value -> !positionals.contains(value));
  }

  private Stream<String> values(ArgSpec argument) {
    Object[] constants = argument.type().getEnumConstants();
    if (constants != null) {
      return Arrays.stream(constants)
          .map(constant -> constant.toString().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    if (argument.completionCandidates() instanceof KindArgument kinds) {
      return StreamSupport.stream(kinds.spliterator(), false);
    }
    String label = argument.paramLabel();
    if (label.matches("[a-z|-]+")) {
      return Arrays.stream(label.split("\\|"));
    }
    return Arrays.stream(label.split("\\|")).flatMap(part -> values(part.split(" ")[0], argument));
  }

  private Stream<String> values(String label, ArgSpec argument) {
    return switch (label) {
      case "NAME" -> names(kindOfName(argument));
      case "NODE",
          "SERVICE",
          "STACK",
          "NETWORK",
          "SECRET",
          "CONFIG",
          "VOLUME",
          "BACKUP",
          "NOTIFICATION" ->
          names(label.toLowerCase(Locale.ROOT));
      case "SERVICE=REPLICAS" -> names("service").map(name -> name + "=");
      // A service name also selects one of the service's tasks.
      case "TASK" -> current.contains(".") ? runningTasks() : names("service");
      case "FROM", "TO" ->
          Stream.concat(names("service").map(name -> name + ":"), Stream.of(FILES));
      case "CONTEXT" -> contexts();
      case "SERVER" -> names(Listing.REGISTRIES);
      default -> FILE_LABELS.contains(label) ? Stream.of(FILES) : Stream.of();
    };
  }

  /**
   * Returns the object kind to complete for an argument labeled {@code NAME}, or an empty string if
   * the argument does not refer to an existing object.
   */
  private String kindOfName(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      return option.longestName().substring("--".length());
    }
    if (command.name().equals("create")) {
      return "";
    }
    // "get" and "describe" take the kind as their first argument.
    return command.parent().parent() == null ? positionals.getFirst() : command.parent().name();
  }

  private Stream<String> names(String kind) {
    return Listing.findByName(kind).stream().flatMap(this::names);
  }

  private Stream<String> names(Listing<?> listing) {
    return query(listing::names);
  }

  private Stream<String> runningTasks() {
    return query(daemon ->
        daemon.list(Listing.TASKS.path(), TaskView.class).stream()
            .filter(task -> task.state().equals("running"))
            .map(TaskView::name)
            .toList());
  }

  private Stream<String> contexts() {
    return safeNames(() -> new ContextStore(invocation.environment()).names());
  }

  private Stream<String> query(Function<DaemonClient, List<String>> request) {
    return safeNames(() -> {
      DaemonClient daemon = invocation.daemon(connectionOptions).withShortTimeout();
      try {
        return request.apply(daemon);
      } finally {
        daemon.disconnect();
      }
    });
  }

  private static Stream<String> safeNames(Supplier<List<String>> names) {
    try {
      return names.get().stream().filter(name -> SAFE_NAME.matcher(name).matches());
    } catch (CliException | DaemonException e) {
      // An error message would be printed into the middle of the user's command line.
      return Stream.of();
    }
  }
}
