package dev.skep.server.e2e.chaos;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Drill;
import dev.skep.server.e2e.chaos.Event.Heartbeat;
import dev.skep.server.e2e.chaos.Event.Message;
import dev.skep.server.e2e.chaos.Event.ResolutionWait;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The operator learns of each long outage, and gets few other messages:
 *
 * <ul>
 *   <li>No outage lasts more than two minutes without an open alert or a missing heartbeat.
 *       Requests through a node are exempt while it is drained or rebooted.
 *   <li>Each alert has a recovery message, and each recovery message has an alert.
 *   <li>A healthy cluster sends heartbeats, and opens no alert.
 *   <li>Each of the {@link Drills} stays within its number of messages. Its fault causes a long
 *       outage, and an alert that names the failed object. Other faults overlap, so any alert
 *       counts for them.
 * </ul>
 */
final class AlertCheck implements Check {
  static final Duration MAX_SILENT_OUTAGE = Duration.ofMinutes(2);

  /** The time that a message may need to arrive, which includes an election. */
  private static final Duration DELIVERY_TIME = Duration.ofSeconds(30);

  /** Six intervals of the heartbeat, so that an election does not excuse a missing alert. */
  private static final Duration MAX_HEARTBEAT_GAP = Duration.ofSeconds(30);

  @Override
  public List<Violation> violations(History history) {
    return Stream.of(
            silentOutages(history),
            unresolvedAlerts(history),
            unmatchedRecoveries(history),
            falseAlerts(history),
            falseHeartbeatGaps(history),
            history.all(Drill.class).stream()
                .flatMap(drill ->
                    defect(drill, history).stream()
                        .map(it ->
                            new Violation(drill.start(), "the " + drill.kind().label + " " + it))))
        .flatMap(Function.identity())
        .toList();
  }

  /** Returns the lines of a report that shows what the check applied to, and every message. */
  static List<String> report(History history) {
    List<Alert> alerts = Alert.in(history);
    List<Message> messages = history.all(Message.class);
    List<String> lines = new ArrayList<>();
    messages.forEach(it -> lines.add(Timeline.line(it.start(), it.describe())));
    RangeSet<Instant> outages = longOutages(history);
    RangeSet<Instant> gaps = heartbeatGaps(history);
    for (Range<Instant> outage : outages.asRanges()) {
      lines.add(
          Timeline.line(
              outage.lowerEndpoint(),
              "outage of %d s: %d alerts, %d heartbeat gaps"
                  .formatted(
                      length(outage).toSeconds(),
                      alerts.stream().map(AlertCheck::coverage).filter(outage::isConnected).count(),
                      gaps.subRangeSet(outage).asRanges().size())));
    }
    for (Drill drill : history.all(Drill.class)) {
      lines.add(
          Timeline.line(
              drill.start(),
              "%s, observed for %d s: %d messages, at most %d allowed"
                  .formatted(
                      drill.kind().label,
                      length(drill.period()).toSeconds(),
                      messagesOf(drill, history).size(),
                      drill.kind().maxMessages)));
    }
    lines.add(
        "%d drills, %d outages of more than %d s, %d messages, %d alerts (%d resolved), %d heartbeats (%d gaps)"
            .formatted(
                history.all(Drill.class).size(),
                outages.asRanges().size(),
                MAX_SILENT_OUTAGE.toSeconds(),
                messages.size(),
                alerts.size(),
                alerts.stream().filter(Alert::isResolved).count(),
                history.all(Heartbeat.class).size(),
                gaps.asRanges().size()));
    return lines;
  }

  private static Stream<Violation> silentOutages(History history) {
    RangeSet<Instant> reported = heartbeatGaps(history);
    Alert.in(history).forEach(alert -> reported.add(coverage(alert)));
    // A message can still be in transit when the history ends.
    reported.add(Range.atLeast(history.end().minus(DELIVERY_TIME)));
    return Outage.longerThan(MAX_SILENT_OUTAGE, history).stream()
        .flatMap(outage -> {
          RangeSet<Instant> silent =
              TreeRangeSet.create(List.of(Range.closed(outage.start(), outage.end())));
          silent.removeAll(reported);
          history.all(Disturbance.class).stream()
              .filter(it -> it.is("drain", outage.node()) || it.is("reboot", outage.node()))
              .forEach(it -> silent.remove(Range.closed(it.start(), it.end())));
          return silent.asRanges().stream()
              .filter(it -> length(it).compareTo(MAX_SILENT_OUTAGE) > 0)
              .map(it ->
                  new Violation(
                      it.lowerEndpoint(),
                      "no alert was open and no heartbeat was missing although "
                          + outage.describe()));
        });
  }

  private static Stream<Violation> unresolvedAlerts(History history) {
    List<ResolutionWait> waits = history.all(ResolutionWait.class);
    return Alert.in(history).stream()
        .flatMap(alert ->
            waits.stream()
                .filter(
                    wait -> alert.start().isBefore(wait.end()) && alert.end().isAfter(wait.end()))
                .limit(1)
                .map(wait ->
                    new Violation(
                        wait.end(),
                        "the cluster had recovered by %s, but did not resolve %s"
                            .formatted(Timeline.time(wait.start()), alert.firing().describe()))));
  }

  private static Stream<Violation> unmatchedRecoveries(History history) {
    List<Alert> alerts = Alert.in(history);
    return history.all(Message.class).stream()
        .filter(message -> message.type() == Message.Type.RESOLVED)
        .filter(message ->
            alerts.stream()
                .noneMatch(it ->
                    it.firing().id().equals(message.id()) && !it.start().isAfter(message.start())))
        .map(message -> new Violation(message.start(), "no alert preceded " + message.describe()));
  }

  private static Stream<Violation> falseAlerts(History history) {
    RangeSet<Instant> healthy = healthyPeriods(history);
    return Alert.in(history).stream()
        .filter(it -> healthy.encloses(Range.closed(it.start().minus(DELIVERY_TIME), it.start())))
        .map(it -> new Violation(it.start(), "a healthy cluster sent " + it.firing().describe()));
  }

  /** Without this rule, a broken heartbeat would excuse every missing alert. */
  private static Stream<Violation> falseHeartbeatGaps(History history) {
    RangeSet<Instant> gaps = heartbeatGaps(history);
    gaps.removeAll(healthyPeriods(history).complement());
    return gaps.asRanges().stream()
        .filter(it -> length(it).compareTo(MAX_HEARTBEAT_GAP) > 0)
        .map(it ->
            new Violation(
                it.lowerEndpoint(),
                "a healthy cluster sent no heartbeat for %d s".formatted(length(it).toSeconds())));
  }

  private static Optional<String> defect(Drill drill, History history) {
    List<Message> messages = messagesOf(drill, history);
    if (messages.size() > drill.kind().maxMessages) {
      return Optional.of(
          "had %d messages, but at most %d are allowed"
              .formatted(messages.size(), drill.kind().maxMessages));
    } else if (drill.kind() == Drill.Kind.QUIET_PERIOD) {
      return Optional.empty();
    } else if (!longOutages(history).intersects(drill.period())) {
      return Optional.of("caused no long outage, so it has tested nothing");
    }
    return messages.stream()
            .anyMatch(
                it -> it.type() == Message.Type.FIRING && it.objects().contains(drill.object()))
        ? Optional.empty()
        : Optional.of("had no alert that names " + drill.object());
  }

  private static List<Message> messagesOf(Drill drill, History history) {
    return history.all(Message.class).stream()
        .filter(it -> drill.period().contains(it.start()))
        .toList();
  }

  private static Range<Instant> coverage(Alert alert) {
    return Range.closed(alert.start().minus(DELIVERY_TIME), alert.end());
  }

  /** Merges the outages of all targets. */
  private static RangeSet<Instant> longOutages(History history) {
    return TreeRangeSet.create(
        Outage.longerThan(MAX_SILENT_OUTAGE, history).stream()
            .map(it -> Range.closed(it.start(), it.end()))
            .toList());
  }

  private static RangeSet<Instant> healthyPeriods(History history) {
    return TreeRangeSet.create(
        HealthyPeriod.in(history).stream()
            .filter(it -> it.start().isBefore(it.end()))
            .map(it -> Range.closed(it.start(), it.end()))
            .toList());
  }

  /** Like a real monitor, this one starts with the first heartbeat. */
  private static RangeSet<Instant> heartbeatGaps(History history) {
    List<Instant> times =
        Stream.concat(
                history.all(Heartbeat.class).stream().map(Heartbeat::start),
                Stream.of(history.end()))
            .toList();
    return TreeRangeSet.create(
        IntStream.range(1, times.size())
            .mapToObj(i -> Range.closed(times.get(i - 1), times.get(i)))
            .filter(it -> length(it).compareTo(MAX_HEARTBEAT_GAP) > 0)
            .toList());
  }

  private static Duration length(Range<Instant> period) {
    return Duration.between(period.lowerEndpoint(), period.upperEndpoint());
  }
}
