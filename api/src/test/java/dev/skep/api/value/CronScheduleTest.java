package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronScheduleTest {
  private static final Instant START = Instant.parse("2028-01-01T00:00:00Z");
  private static final Instant END = Instant.parse("2029-01-01T00:00:00Z");

  /** The only minutes at which one of the expressions can fire. */
  private static final Set<Integer> MINUTES = Set.of(0, 15, 20, 30, 40, 45, 50, 59);

  private static final Map<String, Predicate<LocalDateTime>> EXPRESSIONS =
      Map.of(
          "30 2 * * *", t -> t.getMinute() == 30 && t.getHour() == 2,
          "0 0 * * *", t -> t.getMinute() == 0 && t.getHour() == 0,
          "15,45 1-3,23 * * 6-7",
              t ->
                  t.getMinute() % 30 == 15
                      && List.of(1, 2, 3, 23).contains(t.getHour())
                      && t.getDayOfWeek().getValue() >= 6,
          "*/20 * * * 0", t -> t.getMinute() % 20 == 0 && t.getDayOfWeek().getValue() == 7,
          "50 */2 * * 0",
              t -> t.getMinute() == 50 && t.getHour() % 2 == 0 && t.getDayOfWeek().getValue() == 7,
          "0 12 13 * 5",
              t ->
                  t.getMinute() == 0
                      && t.getHour() == 12
                      && (t.getDayOfMonth() == 13 || t.getDayOfWeek().getValue() == 5),
          "59 23 29,31 2-4 *",
              t ->
                  t.getMinute() == 59
                      && t.getHour() == 23
                      && List.of(29, 31).contains(t.getDayOfMonth())
                      && List.of(2, 3, 4).contains(t.getMonthValue()));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Europe/Berlin",
        "America/New_York",
        "America/Santiago",
        "Australia/Lord_Howe",
        "Pacific/Chatham"
      })
  void agreesWithAMinuteByMinuteSearchOverAYear(String zone) {
    search(ZoneId.of(zone))
        .forEach((expression, expected) -> {
          CronSchedule schedule = CronSchedule.parse(expression, zone);
          List<Instant> actual = new ArrayList<>();
          for (Instant due = schedule.next(START); due.isBefore(END); due = schedule.next(due)) {
            actual.add(due);
          }
          assertThat(actual).as(expression).isEqualTo(List.copyOf(expected));
        });
  }

  /** Fixed hours fire when the local clock first reaches or passes a matching time. */
  private static Map<String, Set<Instant>> search(ZoneId zone) {
    Map<String, Set<Instant>> found = new LinkedHashMap<>();
    EXPRESSIONS.keySet().forEach(expression -> found.put(expression, new TreeSet<>()));
    LocalDateTime reached = LocalDateTime.ofInstant(START, zone);
    for (Instant now = START.plusSeconds(60); now.isBefore(END); now = now.plusSeconds(60)) {
      LocalDateTime local = LocalDateTime.ofInstant(now, zone);
      addMatches(found, now, local, false);
      while (reached.isBefore(local)) {
        reached = reached.plusMinutes(1);
        addMatches(found, now, reached, true);
      }
    }
    return found;
  }

  private static void addMatches(
      Map<String, Set<Instant>> found, Instant now, LocalDateTime local, boolean fixedHours) {
    if (!MINUTES.contains(local.getMinute())) {
      return;
    }
    EXPRESSIONS.forEach((expression, matches) -> {
      boolean everyHour = expression.startsWith("*", expression.indexOf(' ') + 1);
      if (fixedHours != everyHour && matches.test(local)) {
        found.computeIfAbsent(expression, _ -> new TreeSet<>()).add(now);
      }
    });
  }

  @ParameterizedTest
  @CsvSource({
    "2028-03-25T01:30:00Z, 2028-03-26T01:00:00Z",
    "2028-10-28T00:30:00Z, 2028-10-29T00:30:00Z",
    "2028-10-29T00:30:20Z, 2028-10-30T01:30:00Z",
    "2028-10-29T01:10:00Z, 2028-10-30T01:30:00Z"
  })
  void fixedTimeFiresOnceOnDaylightSavingChanges(Instant after, Instant expected) {
    assertThat(CronSchedule.parse("30 2 * * *", "Europe/Berlin").next(after)).isEqualTo(expected);
  }

  @Test
  void findsTheLatestDueTimeAfterALongOutage() {
    CronSchedule january = CronSchedule.parse("* * * 1 *", "UTC");

    assertThat(january.latest(START.minus(Duration.ofDays(9_000)), END.minusMillis(1)))
        .contains(Instant.parse("2028-01-31T23:59:00Z"));
    assertThat(january.latest(START, END)).contains(END);
    assertThat(january.latest(START, START.plusSeconds(59))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0 0 31 2 *, UTC, never fires",
    "0 0 31 4 *, UTC, never fires",
    "@daily, UTC, five numeric fields",
    "0 0 * * MON, UTC, five numeric fields",
    "0 0 0 * * *, UTC, five numeric fields",
    "60 0 * * *, UTC, invalid schedule",
    "*/0 * * * *, UTC, invalid schedule",
    "0 9-3 * * *, UTC, invalid schedule",
    "0 0 * * *, Europe/Berlni, unknown time zone"
  })
  void rejectsInvalidSchedules(String expression, String zone, String message) {
    assertThatThrownBy(() -> CronSchedule.parse(expression, zone))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
