package dev.skep.controllers.alert;

import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertMessage.AffectedObject;
import dev.skep.api.model.AlertState.Cause;
import dev.skep.api.model.Event;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.DashboardLinks;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes messages. They contain only conditions and events, which every role can read. */
record AlertFormatter(ProblemIndex index) {
  /** Maximum number of conditions or events whose text a message includes. */
  private static final int MAX_DETAILS = 4;

  /** The reasons of a route whose clients get errors. */
  private static final Set<HealthReason> CLIENT_ERRORS =
      Set.of(
          HealthReason.SERVICE_UNAVAILABLE,
          HealthReason.REQUESTS_FAILING,
          HealthReason.PROXY_UNAVAILABLE,
          HealthReason.PORT_PUBLISHED,
          HealthReason.PORT_CLOSED,
          HealthReason.INVALID_RESPONSES,
          HealthReason.INVALID_BASIC_AUTH,
          HealthReason.CERTIFICATE_FAILED,
          HealthReason.CERTIFICATE_EXPIRED);

  private static final Pattern FIRST_LETTER = Pattern.compile("^[A-Z]");

  /** Describes problems, of which the first is the cause. */
  AlertMessage firing(String id, List<Problem> problems) {
    Problem cause = problems.getFirst();
    String others =
        problems.size() == 1
            ? ""
            : ", with " + Strings.pluralize(problems.size() - 1, "related problem");
    // A pager shows only the summary, which must show whether visitors are affected.
    String outage =
        problems.stream()
            .filter(it -> !isFailingRoute(cause) && isFailingRoute(it))
            .findFirst()
            .map(it -> "; " + label(it.kind(), it.name()) + " is failing")
            .orElse("");
    return new AlertMessage(
        id,
        AlertMessage.Status.FIRING,
        index.now(),
        cause.health().reason(),
        "%s is %s (%s)%s%s"
            .formatted(
                label(cause.kind(), cause.name()),
                isFailingRoute(cause) ? "failing" : "degraded",
                cause.health().reason(),
                others,
                outage),
        details(
            problems.stream()
                .map(it -> label(it.kind(), it.name()) + ": " + it.health().message())),
        problems.stream()
            .map(it -> new AffectedObject(it.kind(), it.name(), it.health().reason()))
            .toList(),
        cause.health().remedies().stream()
            .findFirst()
            .map(it -> remedy(it.command(), it.description()))
            .orElseGet(AlertFormatter::checkStatus),
        link(index.owner(cause)));
  }

  private static boolean isFailingRoute(Problem problem) {
    return problem.kind().equals(ProblemIndex.ROUTE) && problem.health().isAny(CLIENT_ERRORS);
  }

  AlertMessage resolved(String id, List<Cause> causes) {
    Cause first = causes.getFirst();
    Optional<? extends Resource> owner = index.owner(first.kind(), first.id());
    List<Problem> remaining =
        causes.stream()
            .flatMap(cause ->
                Stream.concat(Stream.of(ProblemIndex.key(cause)), cause.affected().stream()))
            .distinct()
            .flatMap(key -> index.of(key).stream())
            .toList();
    String outcome = owner.isEmpty() ? " was removed" : " has recovered from " + first.reason();
    String summary =
        index.of(ProblemIndex.key(first)).stream()
            .filter(it -> it.health().is(HealthView.DEGRADED))
            .findFirst()
            .map(it ->
                " is still degraded (%s), but no longer because of %s"
                    .formatted(it.health().reason(), first.reason()))
            .orElse(outcome + (remaining.isEmpty() ? "" : ", but other problems remain"));
    return new AlertMessage(
        id,
        AlertMessage.Status.RESOLVED,
        index.now(),
        first.reason(),
        label(first.kind(), first.name()) + summary,
        details(
            remaining.stream()
                .map(it ->
                    "%s is %s (%s)"
                        .formatted(
                            label(it.kind(), it.name()),
                            it.health().state(),
                            it.health().reason()))),
        causes.stream().map(it -> new AffectedObject(it.kind(), it.name(), it.reason())).toList(),
        remaining.isEmpty() ? "" : checkStatus(),
        link(owner));
  }

  AlertMessage notice(String id, List<Event> losses) {
    Event first = losses.getFirst();
    List<String> lines =
        losses.stream()
            .map(it -> label(it.kind().displayName(), it.name()) + ": " + it.message())
            .toList();
    return new AlertMessage(
        id,
        AlertMessage.Status.NOTICE,
        index.now(),
        first.reason(),
        lines.getFirst(),
        details(lines.stream().skip(1)),
        losses.stream()
            .map(it -> new AffectedObject(it.kind().displayName(), it.name(), it.reason()))
            .toList(),
        checkStatus(),
        link(index.state().resource(first.kind(), first.object())));
  }

  AlertMessage dropped(String id, int count) {
    return new AlertMessage(
        id,
        AlertMessage.Status.NOTICE,
        index.now(),
        "AlertsDropped",
        "skipped "
            + Strings.pluralize(count, "alert")
            + " that began and ended while the receiver was unavailable",
        "",
        List.of(),
        remedy("skep events --reason Degraded", "list past problems"),
        link(Optional.empty()));
  }

  private static String label(String kind, String name) {
    return kind.equals("cluster") ? "the cluster" : kind + " " + name;
  }

  /** Omits a line that does not fit, because a truncated command could be harmful. */
  private static String details(Stream<String> lines) {
    return lines
        .limit(MAX_DETAILS)
        .reduce((text, line) ->
            text.length() + line.length() < AlertMessage.MAX_TEXT_LENGTH
                ? text + "\n" + line
                : text)
        .orElse("");
  }

  private static String checkStatus() {
    return remedy("skep status", "see what needs attention");
  }

  private static String remedy(String command, String description) {
    return "run '"
        + command
        + "' to "
        + FIRST_LETTER.matcher(description).replaceFirst(it -> it.group().toLowerCase(Locale.ROOT));
  }

  private String link(Optional<? extends Resource> object) {
    return DashboardLinks.of(index.state(), object);
  }
}
