package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Notification;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliveryStateTest {
  private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

  private static final DeliveryResult DELIVERED = new DeliveryResult.Delivered();
  private static final Event FIRST = event(1, "web", "Tested");

  static Notification.Spec spec(String url) {
    return new Notification.Spec(
        url, List.of(), List.of(), List.of(), "{\"text\":\"{{message}}\"}", Map.of(), "", "");
  }

  private static Notification notification(Notification.Spec spec, long sent) {
    return new Notification(Metadata.of(Samples.id("chat"), "chat", Map.of()), spec, sent, "");
  }

  private static Event event(int number, String name, String reason) {
    return Event.of(
            "test", Kind.SERVICE, Samples.id(name), name, EventReason.SCALED_UP, "m" + number)
        .withReason(reason)
        .committed(number, number, NOW);
  }

  private static List<Event> history(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(i -> event(i, "web", "Tested")).toList();
  }

  @Test
  void deliversEventsOnceAndInOrder() {
    DeliveryState delivery = DeliveryState.of(notification(spec("https://a"), 3));
    Event next = delivery.next(history(1, 5)).orElseThrow();
    assertThat(next.number()).isEqualTo(4);
    assertThat(delivery.afterAttempt(next, DELIVERED, NOW).next(history(1, 5)))
        .hasValue(history(5, 5).getFirst());
    assertThat(delivery.skipToEnd(history(1, 5)).next(history(1, 5))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "shop_*, Update*, 2",
    "*, *Paused, 3",
    "shop_web, *, 2",
    "*o*_*b, *, 2",
    "shop, *, 0",
    "shop_web*b, *, 0",
    "*, *, 1"
  })
  void filtersByNameReasonAndKind(String name, String reason, long first) {
    List<Event> history =
        List.of(
            event(1, "blog", "UpdateCompleted"),
            event(2, "shop_web", "UpdateCompleted"),
            event(3, "blog", "UpdatePaused"));
    Notification.Spec filtered =
        spec("https://a").withNames(List.of(name)).withReasons(List.of(reason));
    assertThat(
            DeliveryState.of(notification(filtered, 0)).next(history).map(Event::number).orElse(0L))
        .isEqualTo(first);
    assertThat(filtered.withKinds(List.of(Kind.NODE)).accepts(history.getFirst())).isFalse();
  }

  @Test
  void reportsDroppedEventsAsSingleEvent() {
    DeliveryState delivery = DeliveryState.of(notification(spec("https://a"), 3));
    Event lost = delivery.next(history(10, 12)).orElseThrow();
    assertThat(lost.reason()).isEqualTo("EventsLost");
    assertThat(lost.message()).contains("6 events");
    assertThat(
            delivery
                .afterAttempt(lost, DELIVERED, NOW)
                .next(history(10, 12))
                .orElseThrow()
                .number())
        .isEqualTo(10);
  }

  @Test
  void backsOffAndReportsProblemAfterSixFailures() {
    DeliveryState delivery = DeliveryState.of(notification(spec("https://a"), 0));
    for (int delay : List.of(1, 2, 4, 8, 16)) {
      delivery = delivery.afterAttempt(FIRST, new DeliveryResult.Failed("receiver is down"), NOW);
      assertThat(delivery.nextAttemptAt()).isEqualTo(NOW.plusSeconds(delay));
      assertThat(delivery.notification().problem()).isEmpty();
    }
    for (int i = 0; i < 100; i++) {
      delivery = delivery.afterAttempt(FIRST, new DeliveryResult.Failed("receiver is down"), NOW);
      assertThat(delivery.notification().problem()).isEqualTo("receiver is down");
    }
    assertThat(delivery.nextAttemptAt()).isEqualTo(NOW.plus(Duration.ofMinutes(5)));
    assertThat(delivery.mergeWith(notification(spec("https://a"), 0))).isEqualTo(delivery);
    DeliveryState repaired = delivery.mergeWith(notification(spec("https://b"), 0));
    assertThat(repaired.nextAttemptAt()).isBefore(NOW);
    assertThat(
            delivery
                .afterAttempt(event(1, "web", "Tested"), DELIVERED, NOW)
                .notification()
                .problem())
        .isEmpty();
  }

  @Test
  void skipsEventAfterSixRejectionsAndRecordsSkip() {
    Notification stored = notification(spec("https://a"), 0);
    DeliveryState delivery = DeliveryState.of(stored);
    for (int i = 1; i < DeliveryState.FAILURE_THRESHOLD; i++) {
      delivery = delivery.afterAttempt(FIRST, new DeliveryResult.Rejected("status 400"), NOW);
      assertThat(delivery.next(history(1, 2))).hasValue(FIRST);
    }
    delivery = delivery.afterAttempt(FIRST, new DeliveryResult.Rejected("status 400"), NOW);
    assertThat(delivery.next(history(1, 2)).orElseThrow().number()).isEqualTo(2);
    assertThat(delivery.notification().problem()).isEqualTo("status 400; skipped event 1");
    assertThat(delivery.needsWrite(stored, false)).isTrue();
    assertThat(delivery.needsWrite(delivery.notification(), false)).isFalse();
  }

  @Test
  void keepsRetryingEventDroppedFromHistory() {
    DeliveryState delivery =
        DeliveryState.of(notification(spec("https://a"), 0))
            .afterAttempt(FIRST, new DeliveryResult.Failed("receiver is down"), NOW);
    assertThat(delivery.next(history(10, 12))).hasValue(FIRST);
    Notification.Spec other = spec("https://b");
    assertThat(delivery.mergeWith(notification(other, 0)).next(history(10, 12))).hasValue(FIRST);
    assertThat(
            delivery
                .mergeWith(notification(other.withNames(List.of("db")), 0))
                .next(history(10, 12))
                .map(Event::reason))
        .hasValue("EventsLost");
    DeliveryState after = delivery.afterAttempt(FIRST, DELIVERED, NOW);
    assertThat(after.next(history(10, 12)).orElseThrow().message()).contains("8 events");
  }

  @Test
  void preservesProgressRecordedByAnotherLeader() {
    DeliveryState ahead = DeliveryState.of(notification(spec("https://a"), 9));
    assertThat(ahead.afterAttempt(FIRST, DELIVERED, NOW)).isEqualTo(ahead);
    assertThat(ahead.afterAttempt(FIRST, new DeliveryResult.Failed("receiver is down"), NOW))
        .isEqualTo(ahead);
    DeliveryState behind =
        DeliveryState.of(notification(spec("https://a"), 0))
            .afterAttempt(FIRST, new DeliveryResult.Failed("receiver is down"), NOW)
            .mergeWith(ahead.notification());
    assertThat(behind.next(history(1, 10)).orElseThrow().number()).isEqualTo(10);
  }

  @Test
  void persistsErrorsImmediatelyAndProgressInBatches() {
    Notification stored = notification(spec("https://a"), 0);
    assertThat(DeliveryState.of(stored).needsWrite(stored, true)).isFalse();
    assertThat(DeliveryState.of(stored.withLastSentEvent(1)).needsWrite(stored, false)).isFalse();
    assertThat(DeliveryState.of(stored.withLastSentEvent(1)).needsWrite(stored, true)).isTrue();
    assertThat(
            DeliveryState.of(stored.withLastSentEvent(DeliveryState.CHECKPOINT_EVENTS))
                .needsWrite(stored, false))
        .isTrue();
    assertThat(DeliveryState.of(stored.withProblem("receiver is down")).needsWrite(stored, false))
        .isTrue();
  }
}
