package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the retention rule with a model, which is the set of the events that must remain. */
class EventArchiveTest {
  /** Enough events to fill the recent entries, and then the archive more than once. */
  private static final int STEPS = 12_000;

  private static final List<EventReason> IMPORTANT =
      List.of(
          EventReason.UPDATE_COMPLETED,
          EventReason.UPDATE_ROLLED_BACK,
          EventReason.SERVICE_SCALED,
          EventReason.DISK_PRESSURE,
          EventReason.DISK_PRESSURE_RESOLVED);

  private final List<EventHistory> managers = new ArrayList<>(List.of(EventHistory.EMPTY));
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long number;
  private int lost;

  enum Flood {
    ROUTINE,
    CRASH_LOOP,
    MANY_SERVICES,
    MANY_STACKS,
    MANY_VOLUMES
  }

  @ParameterizedTest
  @EnumSource
  void floodDropsOnlyItsOwnEventsAndTheSameOnesAfterASnapshot(Flood flood) {
    Random random = new Random(flood.name().hashCode());
    Set<Long> model = new HashSet<>();
    for (int step = 0; step < STEPS; step++) {
      now = now.plus(EventArchive.RETENTION.dividedBy(STEPS));
      EventReason reason = IMPORTANT.get(random.nextInt(IMPORTANT.size()));
      switch (random.nextInt(100)) {
        case 0 -> model.add(add(Kind.SERVICE, "shop", "shop_web", reason));
        case 1 -> model.add(add(Kind.SERVICE, "wiki", "wiki_db", reason));
        case 2 -> model.add(add(Kind.NODE, "", "node" + random.nextInt(3), reason));
        case 3 -> model.add(add(Kind.VOLUME, "", "wiki_data", reason));
        default -> {}
      }
      switch (flood) {
        case ROUTINE -> add(Kind.SERVICE, "shop", "shop_web", EventReason.SCALED_UP);
        case CRASH_LOOP -> add(Kind.SERVICE, "shop", "shop_web", EventReason.TASK_FAILED);
        case MANY_SERVICES -> add(Kind.SERVICE, "evil", "evil_" + step, reason);
        case MANY_STACKS -> add(Kind.STACK, "shop-" + step, "shop-" + step, reason);
        case MANY_VOLUMES -> add(Kind.VOLUME, "", "evil_" + step, reason);
      }
      if (step == STEPS * 5 / 6) {
        managers.add(EventHistory.of(history().recent(), history().archived()));
      }
    }
    history().entries().forEach(entry -> model.remove(entry.event().number()));
    assertThat(model).as("dropped events").isEmpty();
    assertThat(history().archived().mapToLong(EventArchive::sizeOf).sum())
        .isLessThanOrEqualTo(EventArchive.MAX_BYTES);
    assertThat(lost).isEqualTo(flood == Flood.ROUTINE ? 0 : number - history().entries().count());
    assertThat(lost > 0).isEqualTo(flood != Flood.ROUTINE);
    assertThat(managers.getLast()).isEqualTo(history());
  }

  @Test
  void expiredEventsAreDroppedFirstAndOnlyToMakeRoom() {
    fill("old", 3_000);
    now = now.plus(Duration.ofDays(8));
    fill("new", 1_000);
    assertThat(history().entries().count()).isEqualTo(4_000);
    fill("new", 2_500);
    assertThat(history().entries().count()).isLessThan(6_500);
    assertThat(history().entries().filter(entry -> entry.event().at().equals(now)).count())
        .isEqualTo(3_500);
    assertThat(lost).isZero();
  }

  @Test
  void recurringSuccessIsKeptOnlyAtFirstAndAfterAProblem() {
    for (int run = 1; run <= 500; run++) {
      add(
          Kind.SERVICE,
          "shop",
          "shop_job",
          run == 50 ? EventReason.JOB_RUN_FAILED : EventReason.JOB_RUN_SUCCEEDED);
    }
    assertThat(history().archived().map(entry -> entry.event().number()))
        .containsExactly(1L, 50L, 51L);
  }

  private void fill(String stack, int count) {
    for (int i = 0; i < count; i++) {
      add(Kind.STACK, stack, stack, EventReason.STACK_APPLIED);
    }
  }

  private EventHistory history() {
    return managers.getFirst();
  }

  /** Adds a large event that repeats no other, and returns its number. */
  private long add(Kind kind, String stack, String name, EventReason reason) {
    Id id = new Id(0, name.hashCode());
    number++;
    Event event =
        Event.of("test", kind, id, name, reason, number + "x".repeat(500))
            .committed(number, number, now);
    for (int i = 0; i < managers.size(); i++) {
      EventHistory.Addition added =
          managers
              .get(i)
              .add(event, new EventScope(id, stack, "", null), FeatureLevel.EVENT_ARCHIVE);
      managers.set(i, added.history());
      lost += i == 0 ? added.lost() : 0;
    }
    return number;
  }
}
