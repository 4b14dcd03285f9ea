package dev.skep.api.state;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Corrects the timestamps in the cluster state when the cluster's time is set back.
 *
 * <p>A leader whose clock was ahead leaves a gap in the timestamps that is longer than its error.
 * The timestamps after the latest such gap are shifted back, and the earlier ones are kept. Without
 * a gap, all timestamps are shifted. This has the properties that the controllers rely on:
 *
 * <ul>
 *   <li>The order of timestamps is preserved, and no two become equal.
 *   <li>No past timestamp moves into the future, so no delay lasts until the wrong time is reached.
 *   <li>No timestamp becomes older, so no deadline expires early.
 * </ul>
 *
 * <p>Timestamps are found by reflection, so that a new field of the model cannot be overlooked.
 *
 * @param cutoff the latest timestamp that is kept
 * @param amount how far later timestamps are shifted back
 */
record TimeRewind(Instant cutoff, Duration amount) {
  private static final ClassValue<RecordComponent[]> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
          RecordComponent[] components = type.getRecordComponents();
          Arrays.stream(components)
              .forEach(component -> component.getAccessor().setAccessible(true));
          return components;
        }
      };

  /**
   * Returns the correction for setting the time back from {@code from} to {@code to}.
   *
   * @param objects all stored objects
   */
  static TimeRewind of(Instant from, Instant to, Stream<?> objects) {
    NavigableSet<Instant> times = new TreeSet<>();
    objects.forEach(object ->
        map(
            object,
            time -> {
              times.add(time);
              return time;
            }));
    Duration amount = Duration.between(to, from);
    Instant later = from;
    for (Instant time : times.headSet(from, true).descendingSet()) {
      if (time.plus(amount).isBefore(later)) {
        return new TimeRewind(time, amount);
      }
      later = time;
    }
    // The epoch marks a timestamp that is not set.
    return new TimeRewind(Instant.EPOCH, amount);
  }

  /** Returns the object with its timestamps corrected. */
  @SuppressWarnings("unchecked") // Mapping preserves the type.
  <T> T apply(T object) {
    T corrected =
        (T)
            Objects.requireNonNull(
                map(object, time -> time.isAfter(cutoff) ? time.minus(amount) : time));
    return object instanceof Volume volume && volume.standby() != null
        ? (T) ((Volume) corrected).withStandby(shift(volume.standby()))
        : corrected;
  }

  /**
   * Like {@link #apply}, but keeps the times after which diverged copies and retained rounds are
   * named. A node may already have renamed its copy.
   */
  Volume applyExceptToNames(Volume volume) {
    Volume corrected =
        apply(volume)
            .withDiverged(
                volume.diverged().stream()
                    .map(it ->
                        new DivergedCopy(
                            it.node(),
                            it.hostname(),
                            it.generation(),
                            apply(it.capturedAt()),
                            it.failedOverAt()))
                    .toList());
    return volume.standby() == null || corrected.standby() == null
        ? corrected
        : corrected.withStandby(corrected.standby().withRetained(volume.standby().retained()));
  }

  /**
   * Shifts the times of rounds regardless of the cutoff, which is only an estimate. A time that is
   * too late would promise writes that the copy does not have.
   */
  private Standby shift(Standby standby) {
    return (Standby) mapRecord(standby, time -> time.minus(amount));
  }

  /** Maps all timestamps in a value. Returns the same instance if none of them changes. */
  private static @Nullable Object map(@Nullable Object value, UnaryOperator<Instant> mapper) {
    return switch (value) {
      case Instant time -> mapper.apply(time);
      case Record record -> mapRecord(record, mapper);
      case List<?> list -> {
        List<@Nullable Object> mapped = new ArrayList<>();
        list.forEach(element -> mapped.add(map(element, mapper)));
        yield mapped.equals(list) ? list : mapped;
      }
      case Map<?, ?> entries -> {
        Map<Object, @Nullable Object> mapped = new LinkedHashMap<>();
        entries.forEach((key, element) -> mapped.put(key, map(element, mapper)));
        yield mapped.equals(entries) ? entries : mapped;
      }
      case null, default -> value;
    };
  }

  private static Object mapRecord(Record record, UnaryOperator<Instant> mapper) {
    RecordComponent[] components = COMPONENTS.get(record.getClass());
    @Nullable Object[] values = new Object[components.length];
    boolean changed = false;
    try {
      for (int i = 0; i < components.length; i++) {
        @Nullable Object value = components[i].getAccessor().invoke(record);
        values[i] = map(value, mapper);
        changed |= !Objects.equals(values[i], value);
      }
      if (!changed) {
        return record;
      }
      Constructor<?> constructor =
          record
              .getClass()
              .getDeclaredConstructor(
                  Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot correct the timestamps of " + record.getClass(), e);
    }
  }
}
