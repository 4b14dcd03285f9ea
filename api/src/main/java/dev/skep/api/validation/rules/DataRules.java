package dev.skep.api.validation.rules;

import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.Strings;
import java.util.List;
import java.util.TreeMap;

/** Validates {@code x-skep.data}. Only a node can check a path that the image may declare. */
final class DataRules {
  private static final String PATH = "task.container.data";

  private DataRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    new TreeMap<>(spec.task().container().data())
        .forEach((path, durability) -> {
          violations.require(path.startsWith("/"), PATH, Rule.DATA_PATH, Strings.oneLine(path));
          violations.require(
              durability != Durability.SHARED || !path.startsWith("/") || !isAnonymous(spec, path),
              PATH,
              Rule.DATA_NOT_SHAREABLE,
              Strings.oneLine(path));
        });
  }

  private static boolean isAnonymous(ServiceSpec spec, String path) {
    return TaskData.of(spec, List.of(path)).mounts().stream()
        .anyMatch(
            it -> it.target().equals(path) && it.storage() == DataMount.Storage.ANONYMOUS_VOLUME);
  }
}
