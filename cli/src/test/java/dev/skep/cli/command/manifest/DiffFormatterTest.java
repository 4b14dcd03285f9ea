package dev.skep.cli.command.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.FieldChange;
import dev.skep.api.wire.rest.ChangeReport.ObjectChange;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiffFormatterTest {
  private static ChangeReport plan(ObjectChange... changes) {
    return new ChangeReport("shop", "", 7, true, List.of(changes), List.of(), null, false);
  }

  private static ObjectChange change(
      String action, String name, boolean replacesTasks, FieldChange... fields) {
    return new ObjectChange(
        action, "service", name, "id", "shop", replacesTasks, List.of(fields), List.of());
  }

  @Test
  void formatsEachActionWithMarkerAndFieldChanges() {
    ChangeReport plan =
        plan(
            change("created", "a", false, new FieldChange("image", "", "a:1", "")),
            change(
                "updated",
                "b",
                false,
                new FieldChange("deploy.replicas", "5", "3", "scale"),
                new FieldChange("deploy.labels.x", "1", "2", "manual"),
                new FieldChange("deploy.labels.y", "1", "2", "service update"),
                new FieldChange("deploy.labels.z", "", "2", "service update")),
            change(
                "updated",
                "c",
                true,
                new FieldChange("user", "", "nobody", ""),
                new FieldChange("init", "true", "", "")),
            change("unchanged", "d", false),
            change("kept", "e", false),
            change("removed", "f", false));
    assertThat(DiffFormatter.format(plan))
        .isEqualTo(
            """
            + service a
                image: a:1
            ~ service b (in place)
                deploy.replicas: 5 → 3   (set by 'service scale', not in the files)
                deploy.labels.x: 1 → 2   (changed manually since the last apply)
                deploy.labels.y: 1 → 2   (set by 'service update', not in the files)
                deploy.labels.z: (not set) → 2   (removed by 'service update')
            ~ service c (tasks will be replaced)
                user: (not set) → nobody
                init: true → (not set)
              service e is no longer in the files but will be kept
            - service f
            Stack shop: 1 to create, 1 to change in place, 1 to roll out, 1 to remove.
            """);
    assertThat(DiffFormatter.isEmpty(plan)).isFalse();
  }

  @Test
  void unchangedAndKeptResourcesProduceEmptyDiff() {
    ChangeReport plan = plan(change("unchanged", "d", false), change("kept", "e", false));
    assertThat(DiffFormatter.isEmpty(plan)).isTrue();
    assertThat(DiffFormatter.format(plan)).endsWith("Stack shop is up to date.\n");
  }
}
