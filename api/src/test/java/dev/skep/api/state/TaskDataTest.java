package dev.skep.api.state;

import static dev.skep.api.model.Durability.DISPOSABLE;
import static dev.skep.api.model.Durability.KEPT;
import static dev.skep.api.model.Durability.SHARED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.SlotVolumeName;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class TaskDataTest {
  private static Mount volume(String source, String target) {
    return Mount.of(Mount.Type.VOLUME, source, target, false);
  }

  private static ServiceSpec spec(ContainerSpec container) {
    ServiceSpec spec = Samples.spec("db", 1);
    return spec.withTask(spec.task().withContainer(container));
  }

  private static ServiceSpec spec(Mount... mounts) {
    return spec(ContainerSpec.of("db").mounts(List.of(mounts)).build());
  }

  private static Map<String, Durability> data(ServiceSpec spec, String... imageVolumes) {
    return TaskData.of(spec, List.of(imageVolumes)).mounts().stream()
        .collect(Collectors.toMap(DataMount::target, DataMount::durability));
  }

  @Test
  void everyWritableMountIsKeptByDefault() {
    ServiceSpec spec =
        spec(
            volume("data", "/named"),
            volume("", "/anonymous/"),
            Mount.of(Mount.Type.BIND, "/srv/data", "/bind", false),
            volume("config", "/read-only").withReadOnly(true),
            Mount.of(Mount.Type.TMPFS, "", "/memory", false));

    assertThat(data(spec, "/image", "/memory", "/read-only/"))
        .isEqualTo(Map.of("/named", KEPT, "/anonymous", KEPT, "/bind", KEPT, "/image", KEPT));
  }

  @Test
  void optionsAndLabelsShowThatAMountNeedNotBeKept() {
    ServiceSpec spec =
        spec(
                volume("nfs", "/nfs").withVolumeOptions(Map.of("type", "nfs")),
                volume("cache", "/cache").withVolumeLabels(Map.of(Volume.PIN_LABEL, "false")),
                Mount.of(Mount.Type.BIND, "/srv/logs", "/logs", false))
            .withLabels(Map.of(TaskData.UNPINNED_LABEL, "/logs, /image"));

    assertThat(data(spec, "/image", "/tmp"))
        .isEqualTo(
            Map.of(
                "/nfs",
                SHARED,
                "/cache",
                DISPOSABLE,
                "/logs",
                SHARED,
                "/image",
                DISPOSABLE,
                "/tmp",
                DISPOSABLE));
  }

  @Test
  void declarationTakesPrecedence() {
    Map<String, Durability> declared =
        Map.of("/named", DISPOSABLE, "/image", DISPOSABLE, "/tmp", KEPT);
    ServiceSpec spec =
        spec(
            ContainerSpec.of("db")
                .mounts(List.of(volume("data", "/named")))
                .data(declared)
                .build());

    assertThat(data(spec, "/image", "/tmp")).isEqualTo(declared);
    assertThat(VolumeUse.pinsVolumes(spec)).isFalse();
  }

  @Test
  void projectFilesCoverAVolumeOfTheImage() {
    FileReference files = new FileReference("html", null, "", "/html", "0", "0", 0, "");

    assertThat(data(spec(ContainerSpec.of("web").secrets(List.of(files)).build()), "/html"))
        .isEmpty();
  }

  @Test
  void declarationOfAnUnknownPathNamesTheChoices() {
    ServiceSpec spec = spec(ContainerSpec.of("db").data(Map.of("/dta", DISPOSABLE)).build());

    assertThat(UnmountedVolumes.findUnknownPath(spec, List.of("/data")).orElseThrow())
        .contains("/dta", "use one of /data");
    assertThat(UnmountedVolumes.findUnknownPath(spec, List.of("/dta/"))).isEmpty();
  }

  @Test
  void nameOfASlotVolumeIsStableAndCanBeParsed() {
    SlotVolumeName name =
        SlotVolumeName.of(
            "shop_db.eu",
            Samples.id("db"),
            SlotKey.numbered(2),
            Samples.id("task"),
            "/var/my data");

    assertThat(name).hasToString("shop_db.eu.2.my_data-krgb6a.gzl1qqjcdwuy");
    assertThat(SlotVolumeName.parse(name.toString())).contains(name);
    assertThat(SlotVolumeName.parse("shop_db.1.data")).isEmpty();
  }
}
