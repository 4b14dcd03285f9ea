package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UnmountedVolumesTest {
  private static final String POSTGRES = "/var/lib/postgresql";

  private static Mount named(String target) {
    return Mount.of(Mount.Type.VOLUME, "data", target, false);
  }

  private static ServiceSpec spec(ContainerSpec container) {
    ServiceSpec spec = Samples.spec("db", 1);
    return spec.withTask(spec.task().withContainer(container));
  }

  private static Optional<String> check(List<String> imageVolumes, Mount... mounts) {
    ContainerSpec container = ContainerSpec.of("db").mounts(List.of(mounts)).build();
    return UnmountedVolumes.findMisplacedData(spec(container), imageVolumes, List.of());
  }

  private static Optional<String> checkPostgres18(String target, String... env) {
    ContainerSpec container =
        ContainerSpec.of("db").mounts(List.of(named(target))).env(List.of(env)).build();
    return UnmountedVolumes.findMisplacedData(
        spec(container), List.of(POSTGRES), List.of("PGDATA=" + POSTGRES + "/18/docker"));
  }

  @Test
  void rejectsAnImageVolumeBelowANamedVolume() {
    assertThat(check(List.of("/srv/db/data/"), named("/srv/db/")).orElseThrow())
        .contains("volume data at /srv/db;", "at exactly /srv/db/data ", "subpath data)");
  }

  @Test
  void acceptsAnImageVolumeThatIsMountedOrInAnotherMount() {
    List<String> declared = List.of("/srv/db/data");
    Mount parent = named("/srv");

    assertThat(check(declared, parent, named("/srv/db/data"))).isEmpty();
    assertThat(check(declared, parent, Mount.of(Mount.Type.VOLUME, "", "/srv/db/data", false)))
        .isEmpty();
    assertThat(check(declared, parent, Mount.of(Mount.Type.TMPFS, "", "/srv/db", false))).isEmpty();
  }

  @Test
  void acceptsAParentVolumeThatKeepsNoData() {
    List<String> declared = List.of("/srv/cache");

    assertThat(check(declared, named("/srv").withReadOnly(true))).isEmpty();
    assertThat(check(declared, named("/srv").withVolumeLabels(Map.of(Volume.PIN_LABEL, "false"))))
        .isEmpty();
  }

  @Test
  void acceptsTheHarmlessVolumesOfCommonImages() {
    assertThat(check(List.of("/data/db", "/data/configdb"), named("/data/db"))).isEmpty();
    assertThat(check(List.of("/var/www/html"), named("/var/www/html/wp-content"))).isEmpty();
    assertThat(check(List.of("/data"), named("/dat"), named("/logs"))).isEmpty();
  }

  @Test
  void rejectsANamedVolumeThatMissesTheDataDirectoryOfPostgres() {
    assertThat(checkPostgres18(POSTGRES + "/data").orElseThrow())
        .contains("set PGDATA=/var/lib/postgresql/data,", "named volume at /var/lib/postgresql,");
    assertThat(checkPostgres18("/var/lib/postgres")).isPresent();
  }

  @Test
  void acceptsPostgresWithItsDataInAVolumeOrAsAClient() {
    assertThat(checkPostgres18(POSTGRES)).isEmpty();
    assertThat(checkPostgres18(POSTGRES + "/18/docker")).isEmpty();
    assertThat(checkPostgres18(POSTGRES + "/data", "PGDATA=" + POSTGRES + "/data/pg")).isEmpty();
    assertThat(checkPostgres18("/dumps")).isEmpty();
  }
}
