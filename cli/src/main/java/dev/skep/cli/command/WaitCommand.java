package dev.skep.cli.command;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.git.SyncCheck;
import dev.skep.cli.command.list.KindArgument;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.list.ObjectReference;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.HealthFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep wait}, which polls objects until they all have a health state. */
@Command(
    name = "wait",
    description = "Wait until stacks, services or other objects have a health state")
final class WaitCommand extends ClientCommand {
  /** Maximum number of objects that an error message lists. */
  private static final int MAX_LISTED = 10;

  /** The reasons that last until someone changes the service. */
  private static final Set<HealthReason> FINAL_REASONS =
      Set.of(
          HealthReason.UPDATE_PAUSED,
          HealthReason.ROLLBACK_PAUSED,
          HealthReason.ROLLED_BACK,
          HealthReason.JOB_FAILED,
          HealthReason.TASK_FAILED,
          HealthReason.REJECTED,
          HealthReason.NO_STANDBY);

  /** The health states. */
  enum State {
    HEALTHY,
    PROGRESSING,
    DEGRADED
  }

  @Option(
      names = "--for",
      paramLabel = "STATE",
      description = "State to wait for: healthy, progressing or degraded (default: healthy)")
  private State wanted = State.HEALTHY;

  @Mixin private TimeoutOption timeout = new TimeoutOption("5m");

  @Option(
      names = "--commit",
      paramLabel = "ID",
      description = "Wait until this commit of a Git source has converged")
  private @Nullable String commit;

  @Parameters(
      index = "0",
      paramLabel = "KIND",
      completionCandidates = KindArgument.WithHealth.class,
      description =
          "Kind of object, optional for a stack, service or node: ${COMPLETION-CANDIDATES}")
  private String kind = "";

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "NAME",
      description = "Names of the objects (default: all objects of the kind)")
  private List<String> names = new ArrayList<>();

  private final Map<String, ObjectReference> resolved = new HashMap<>();

  private record Condition(String object, HealthView health) {
    String line() {
      return object + " is " + HealthFormatter.line(health);
    }
  }

  @Override
  public Integer call() {
    KindArgument kinds = new KindArgument.WithHealth();
    if (commit != null) {
      return awaitCommit(kinds.parse(kind), commit);
    }
    Supplier<List<Condition>> conditions;
    if (KindArgument.isKind(kind)) {
      Listing<?> listing = kinds.parse(kind);
      if (listing.equals(Listing.VOLUMES) && names.isEmpty()) {
        throw CliException.usage("specify the volumes whose standby copies to wait for");
      }
      conditions = () -> fetch(listing, names);
    } else {
      conditions = () -> fetchNamed(kinds);
    }
    timeout
        .waiter(invocation())
        .await(Waiter.continuation("Reconciliation", "skep status"), _ -> check(conditions.get()))
        .forEach(condition -> {
          println(condition.line());
          condition.health().warnings().forEach(it -> invocation().printNotice("warning: " + it));
        });
    return ok();
  }

  private int awaitCommit(Listing<?> listing, String id) {
    if (!listing.equals(Listing.GIT_SOURCES) || names.size() != 1 || wanted != State.HEALTHY) {
      throw CliException.usage(
          "--commit requires one Git source, as in 'skep wait gitsource NAME --commit ID'");
    } else if (!id.matches("[0-9a-f]{4,40}")) {
      throw CliException.usage(
          "invalid commit '" + id + "': use 4 to 40 lowercase hexadecimal digits of its ID");
    }
    SyncCheck.awaitCommit(this, timeout.waiter(invocation()), names.getFirst(), id);
    return ok();
  }

  private WaitStatus<List<Condition>> check(List<Condition> conditions) {
    List<Condition> pending =
        conditions.stream()
            .filter(condition -> !condition.health().state().equalsIgnoreCase(wanted.name()))
            .toList();
    List<Condition> failed =
        pending.stream().filter(condition -> condition.health().isAny(FINAL_REASONS)).toList();
    if (pending.isEmpty()) {
      return WaitStatus.done(conditions);
    }
    return wanted == State.HEALTHY && !failed.isEmpty()
        ? WaitStatus.failed(describe("stopped waiting because a change is required", failed))
        : WaitStatus.pending(
            describe("not all objects are " + wanted.name().toLowerCase(Locale.ROOT), pending));
  }

  private static String describe(String problem, List<Condition> conditions) {
    StringBuilder message = new StringBuilder(problem);
    conditions.stream()
        .limit(MAX_LISTED)
        .forEach(condition -> message.append("\n  ").append(condition.line()));
    if (conditions.size() > MAX_LISTED) {
      message.append("\n  ... and ").append(conditions.size() - MAX_LISTED).append(" more");
    }
    return message.toString();
  }

  /** Treats all arguments as names. They are resolved during the wait, which survives outages. */
  private List<Condition> fetchNamed(KindArgument kinds) {
    return Stream.concat(Stream.of(kind), names.stream())
        .map(word ->
            resolved.computeIfAbsent(word, _ -> ObjectReference.resolve(word, kinds, this::read)))
        .flatMap(object -> fetch(object.listing(), List.of(object.name())).stream())
        .toList();
  }

  /** Reads the leader's state, so that a change that was just committed is never missed. */
  private Tree read(String path) {
    return clusterClient().get(path + "?fresh=true");
  }

  private List<Condition> fetch(Listing<?> listing, List<String> selected) {
    List<Tree> objects =
        selected.isEmpty()
            ? read(listing.path()).items()
            : selected.stream()
                .map(name -> read(listing.path(name)))
                .map(listing::summary)
                .toList();
    return objects.stream()
        .map(object ->
            new Condition(listing.kind() + " " + listing.nameOf(object), healthOf(listing, object)))
        .toList();
  }

  private HealthView healthOf(Listing<?> listing, Tree object) {
    Tree health = (listing.equals(Listing.VOLUMES) ? object.at("standby") : object).at("health");
    return health.isPresent()
        ? RecordMapper.read(health, HealthView.class)
        : HealthView.degraded(
            HealthReason.NO_STANDBY,
            "no service with 'x-skep.standby' has bound the volume",
            now());
  }
}
