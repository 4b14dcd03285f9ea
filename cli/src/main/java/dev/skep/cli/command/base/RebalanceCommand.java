package dev.skep.cli.command.base;

import dev.skep.api.wire.rest.RebalanceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base of the commands that start rebalances and report their progress. */
public abstract class RebalanceCommand extends ClientCommand {
  @Option(names = "--dry-run", description = "List the moves without starting them")
  private boolean dryRun;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the rebalance has started")
  private boolean detach;

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  private final List<RebalanceView> running = new ArrayList<>();

  /** Sends a rebalance request to an API path, and prints the planned moves. */
  protected void start(String path) {
    List<RebalanceView> services =
        daemon()
            .post(path, new RebalanceView.StartRequest(dryRun), RebalanceView.StartResponse.class)
            .services();
    if (services.isEmpty()) {
      println("There are no replicated services.");
    }
    for (RebalanceView view : services) {
      boolean inProgress = view.state().equals(RebalanceView.IN_PROGRESS);
      println(view.service() + ": " + summary(view.moves().size(), inProgress));
      view.moves()
          .forEach(
              move -> println("  %s: %s -> %s".formatted(move.task(), move.from(), move.to())));
      view.skipped().forEach(reason -> println("  skipped: " + reason));
      if (inProgress && !dryRun && !detach) {
        running.add(view);
      }
    }
  }

  private String summary(int moves, boolean inProgress) {
    if (moves == 0) {
      return inProgress ? "a rebalance is in progress" : "no tasks to move";
    }
    return (dryRun ? "would move " : "moving ") + moves + (moves == 1 ? " task" : " tasks");
  }

  /** Waits until the started rebalances have ended, and returns the exit code. */
  protected int awaitOutcomes() {
    int code = ok();
    for (RebalanceView started : running) {
      RebalanceView ended = awaitOutcome(started);
      if (ended.state().equals(RebalanceView.FAILED)) {
        invocation().printNotice("Error: " + ended.service() + ": " + ended.message());
        code = ExitCode.NOT_CONVERGED.number();
      } else {
        println(ended.service() + ": " + ended.message());
      }
    }
    return code;
  }

  private RebalanceView awaitOutcome(RebalanceView started) {
    String path = DaemonClient.servicePath(started.id()) + "/rebalance?fresh=true";
    Set<Integer> reported = new HashSet<>(Set.of(started.moved()));
    WaitCheck<RebalanceView> check =
        _ -> {
          RebalanceView view = clusterClient().get(path, RebalanceView.class);
          if (!view.state().equals(RebalanceView.IN_PROGRESS)) {
            return WaitStatus.done(view);
          }
          String progress = view.service() + ": " + view.moved() + " moved";
          if (reported.add(view.moved())) {
            println(progress);
          }
          return WaitStatus.pending(progress);
        };
    return timeout
        .waiter(invocation())
        .await(Waiter.continuation("The rebalance", "skep service ps " + started.service()), check);
  }
}
