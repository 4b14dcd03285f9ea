package dev.skep.cli.command.base;

import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.cli.client.DaemonClient;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * Asks on a terminal before a command removes objects that a Git source manages. Without a
 * terminal, the command proceeds and prints the daemon's warning.
 */
public final class RemovalPrompt {
  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask before removing objects that a Git source manages")
  private boolean yes;

  /** Like {@link #confirm}, for a stack or a part of one. */
  public void confirmStack(ClientCommand command, String subject, Supplier<String> stack) {
    confirm(
        command,
        subject,
        () -> List.of(new ApplySetDeleteRequest.Item(Kind.STACK.displayName(), stack.get())));
  }

  /**
   * Returns if the removal can proceed.
   *
   * @param subject what the command removes, such as {@code stack shop}
   * @param objects supplies the affected objects; called only on a terminal
   * @throws CliException if the user declines
   */
  public void confirm(
      ClientCommand command, String subject, Supplier<List<ApplySetDeleteRequest.Item>> objects) {
    Invocation invocation = command.invocation();
    if (yes || !isInteractive(invocation)) {
      return;
    }
    Optional<String> source = findSource(command.daemon(), objects.get());
    if (source.isPresent()
        && !invocation
            .prompt(
                "Git source %s manages %s. Remove anyway? [y/N] ".formatted(source.get(), subject))
            .matches("(?i)y|yes")) {
      throw CliException.failed("canceled the removal of " + subject);
    }
  }

  private static boolean isInteractive(Invocation invocation) {
    return invocation.in().equals(System.in)
        ? invocation.isErrorTerminal() && InteractiveTerminal.isStdinTerminal()
        : invocation.terminal();
  }

  private static Optional<String> findSource(
      DaemonClient daemon, List<ApplySetDeleteRequest.Item> objects) {
    List<String> sets =
        daemon.list("/sets", ApplySetView.class).stream()
            .filter(set ->
                set.members().stream()
                    .anyMatch(member ->
                        objects.contains(
                            new ApplySetDeleteRequest.Item(member.kind(), member.name()))))
            .map(ApplySetView::name)
            .toList();
    return daemon.list("/gitsources", GitSourceView.class).stream()
        .filter(source -> !source.spec().at("suspend").isTrue())
        .filter(source -> sets.contains(source.spec().at("set").text()))
        .map(GitSourceView::name)
        .findFirst();
  }
}
