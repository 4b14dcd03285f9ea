package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Resource;
import dev.skep.api.model.SavedSnapshot;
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
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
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
 * <p>The times of a volume's copies are the exception. See {@link #applyWithCopies}.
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
   * Like {@link #apply}, with the rules for copies of volumes from feature level 2. Snapshots and
   * promoted rounds are shifted like rounds, which keeps their order. Diverged copies and retained
   * rounds keep the times after which they are named, because a node may already have renamed them.
   */
  Resource applyWithCopies(Resource resource) {
    Resource corrected = (Resource) Objects.requireNonNull(replace(resource, this::correct));
    return resource instanceof Volume volume && volume.promotedRound() != null
        ? ((Volume) corrected).withPromotedRound(volume.promotedRound().minus(amount))
        : corrected;
  }

  /** Returns the correction of a part of a resource, or empty if only its parts need one. */
  Optional<Object> correct(Object value) {
    return Optional.ofNullable(
        switch (value) {
          case Instant time -> apply(time);
          case SavedSnapshot snapshot -> map(snapshot, time -> time.minus(amount));
          case Standby standby -> shift(standby).withRetained(standby.retained());
          case DivergedCopy(Id node, String host, long generation, Instant round, Instant named) ->
              new DivergedCopy(node, host, generation, round.minus(amount), named);
          default -> null;
        });
  }

  /**
   * Shifts the times of rounds regardless of the cutoff, which is only an estimate. A time that is
   * too late would promise writes that the copy does not have.
   */
  private Standby shift(Standby standby) {
    return (Standby) Objects.requireNonNull(map(standby, time -> time.minus(amount)));
  }

  /** Maps all timestamps in a value. Returns the same instance if none of them changes. */
  private static @Nullable Object map(@Nullable Object value, UnaryOperator<Instant> mapper) {
    return replace(
        value,
        it -> it instanceof Instant time ? Optional.of(mapper.apply(time)) : Optional.empty());
  }

  /** Replaces the outermost parts of a value for which a function has a result. */
  private static @Nullable Object replace(
      @Nullable Object value, Function<Object, Optional<Object>> mapper) {
    Optional<Object> replaced = Optional.ofNullable(value).flatMap(mapper);
    if (replaced.isPresent()) {
      return replaced.get();
    }
    return switch (value) {
      case Record record -> mapRecord(record, mapper);
      case List<?> list -> {
        List<@Nullable Object> mapped = new ArrayList<>();
        list.forEach(element -> mapped.add(replace(element, mapper)));
        yield mapped.equals(list) ? list : mapped;
      }
      case Map<?, ?> entries -> {
        Map<Object, @Nullable Object> mapped = new LinkedHashMap<>();
        entries.forEach((key, element) -> mapped.put(key, replace(element, mapper)));
        yield mapped.equals(entries) ? entries : mapped;
      }
      case null, default -> value;
    };
  }

  private static Object mapRecord(Record record, Function<Object, Optional<Object>> mapper) {
    RecordComponent[] components = COMPONENTS.get(record.getClass());
    @Nullable Object[] values = new Object[components.length];
    boolean changed = false;
    try {
      for (int i = 0; i < components.length; i++) {
        @Nullable Object value = components[i].getAccessor().invoke(record);
        values[i] = replace(value, mapper);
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
