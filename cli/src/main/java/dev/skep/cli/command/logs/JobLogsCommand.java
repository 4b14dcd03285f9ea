package dev.skep.cli.command.logs;

import dev.skep.api.wire.rest.JobView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.list.Listing;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep job logs}. */
@Command(name = "logs", description = "Fetch the logs of a job's run")
public final class JobLogsCommand extends LogCommand {
  @Parameters(paramLabel = "JOB", description = "Name of the job")
  private String name = "";

  @Option(
      names = "--run",
      paramLabel = "NUMBER",
      description = "Number of the run (default: the last one that has started)")
  private @Nullable Integer number;

  public JobLogsCommand() {
    super(/* separateStderr= */ true, "task");
  }

  @Override
  protected List<String> references() {
    return daemon().get(Listing.JOBS.path(name), JobView.class).runs().stream()
        .filter(run -> number == null || number == run.number())
        .map(JobView.RunView::tasks)
        .filter(tasks -> !tasks.isEmpty())
        .findFirst()
        .orElseThrow(() ->
            CliException.failed(
                "job %s has no logs%s; list its runs with 'skep job history %s'"
                    .formatted(name, number == null ? "" : " for run " + number, name)));
  }
}
