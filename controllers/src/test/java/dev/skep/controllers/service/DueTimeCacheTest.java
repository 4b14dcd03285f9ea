package dev.skep.controllers.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.JobSpec;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class DueTimeCacheTest {
  @Test
  void resultDependsOnTheExpressionTheZoneAndTheTime() {
    DueTimeCache cache = new DueTimeCache();
    JobSpec job = JobSpec.DEFAULTS.withCron("0 4 * * *");
    Instant midnight = Instant.parse("2026-01-01T00:00:00Z");
    Instant due = Instant.parse("2026-01-01T04:00:00Z");

    assertThat(cache.next(job, midnight)).contains(due);
    assertThat(cache.next(job.withCron("1 4 * * *"), midnight)).contains(due.plusSeconds(60));
    assertThat(cache.next(job.withTimezone("Europe/Berlin"), midnight))
        .contains(due.minus(Duration.ofHours(1)));
    assertThat(cache.next(job, due)).contains(due.plus(Duration.ofDays(1)));
    assertThat(cache.next(JobSpec.DEFAULTS, midnight)).isEmpty();
  }
}
