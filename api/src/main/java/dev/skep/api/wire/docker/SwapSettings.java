package dev.skep.api.wire.docker;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.model.TaskSpec;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The swap settings of Swarm's {@code Resources} object, which API 1.52 introduced. The model
 * stores them as engine options, where the swap limit includes the memory limit.
 *
 * @param bytes the swap space in addition to the memory limit, in bytes; -1 means unlimited, and
 *     null means not set
 * @param swappiness the swappiness in percent, or null if it is not set
 */
record SwapSettings(@Nullable Long bytes, @Nullable Integer swappiness) {
  private static final long UNLIMITED = -1;
  private static final int DEFAULT_SWAPPINESS = -1;

  /** Returns the settings of a task. A swap limit that has no matching memory limit is left out. */
  static SwapSettings of(TaskSpec task) {
    Tuning tuning = task.container().engine().tuning();
    long memory = task.resources().limits().memoryBytes();
    long total = tuning.memorySwapBytes();
    if (total == UNLIMITED) {
      return new SwapSettings(UNLIMITED, tuning.memorySwappiness());
    }
    return new SwapSettings(
        memory > 0 && total >= memory ? Long.valueOf(total - memory) : null,
        tuning.memorySwappiness());
  }

  /** Maps these settings to and from a {@code Resources} object with the given memory limit. */
  SwapSettings map(FieldCodec resources, long memoryBytes) {
    FieldCodec required = resources.always();
    @Nullable Long newBytes = bytes;
    if (resources.has("SwapBytes", bytes)) {
      newBytes =
          required.number(
              "SwapBytes",
              Objects.requireNonNullElse(bytes, 0L),
              UNLIMITED,
              Long.MAX_VALUE - memoryBytes);
    }
    if (!resources.has("MemorySwappiness", swappiness)) {
      return new SwapSettings(newBytes, swappiness);
    }
    int percent =
        (int)
            required.number(
                "MemorySwappiness",
                Objects.requireNonNullElse(swappiness, 0),
                DEFAULT_SWAPPINESS,
                100);
    return new SwapSettings(newBytes, percent == DEFAULT_SWAPPINESS ? null : percent);
  }

  /** Returns the container without the engine options that these settings represent. */
  ContainerSpec removeFrom(ContainerSpec container) {
    Tuning tuning = container.engine().tuning().withMemorySwappiness(null);
    return withTuning(container, bytes == null ? tuning : tuning.withMemorySwapBytes(0));
  }

  /** Returns the container with these settings added to its engine options. */
  ContainerSpec addTo(ContainerSpec container, long memoryBytes) {
    Tuning tuning = container.engine().tuning();
    if (bytes != null) {
      tuning = tuning.withMemorySwapBytes(bytes == UNLIMITED ? UNLIMITED : memoryBytes + bytes);
    }
    return withTuning(
        container, swappiness == null ? tuning : tuning.withMemorySwappiness(swappiness));
  }

  private static ContainerSpec withTuning(ContainerSpec container, Tuning tuning) {
    EngineOptions engine = container.engine();
    return tuning.equals(engine.tuning())
        ? container
        : container.withEngine(engine.withTuning(tuning));
  }
}
