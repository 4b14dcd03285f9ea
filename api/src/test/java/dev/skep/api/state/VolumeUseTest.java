package dev.skep.api.state;

import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.mount;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.VolumeUse.Scope;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeUseTest {
  private static final Mount DATA = Mount.of(Mount.Type.VOLUME, "data", "/data", false);

  private static List<VolumeUse> uses(int slot, SpecModifier... modifiers) {
    ServiceSpec spec = SpecModifier.applyAll(Samples.spec("db", 1), modifiers);
    return VolumeUse.of(Samples.id("db"), spec, spec.mode(), slot);
  }

  @Test
  void onlySingleTaskServicesPinASharedVolume() {
    VolumeUse single = new VolumeUse("data", true, Scope.SINGLE);
    VolumeUse shared = new VolumeUse("data", true, Scope.SHARED);

    assertThat(uses(1, volume("data"))).containsExactly(single);
    assertThat(uses(0, volume("data"), mode(new Mode.ReplicatedJob(1, 1)))).containsExactly(single);
    assertThat(uses(1, volume("data"), replicas(2))).containsExactly(shared);
    assertThat(uses(0, volume("data"), mode(new Mode.Global()))).containsExactly(shared);
    assertThat(single.pins()).isTrue();
    assertThat(shared.followsBinding()).isFalse();
  }

  @Test
  void volumeWithTheSlotInItsNameIsPinnedPerSlot() {
    assertThat(uses(2, volume("{{.Service.Name}}-{{ .Task.Slot }}"), replicas(3)))
        .containsExactly(new VolumeUse("db-2", true, Scope.SLOT));
    assertThat(uses(0, volume("db-{{.Task.Slot}}"), mode(new Mode.Global()))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{{.Task.ID}}", "{{.Task.Name}}", "db-{{.Node.Hostname}}", "{{.X}}"})
  void volumeWithoutAStableNameIsIgnored(String name) {
    assertThat(uses(1, volume(name))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "local, none, bind, true",
    "'', ext4, '', true",
    "local, nfs, 'addr=10.0.0.1', false",
    "local, other, 'rw,addr=10.0.0.1', false",
    "local, cifs, '', false",
    "local, tmpfs, size=10m, false",
    "rexray/ebs, ext4, '', false"
  })
  void onlyVolumesThatStoreDataOnTheNodeAreUsed(
      String driver, String type, String options, boolean local) {
    Mount mount =
        DATA.withVolumeDriver(driver).withVolumeOptions(Map.of("type", type, "o", options));

    assertThat(uses(1, mount(mount))).hasSize(local ? 1 : 0);
  }

  @Test
  void readOnlyMountFollowsABindingWithoutPinning() {
    VolumeUse use = uses(1, mount(DATA.withReadOnly(true))).getFirst();

    assertThat(use.followsBinding()).isTrue();
    assertThat(use.pins()).isFalse();
    assertThat(uses(1, mount(DATA.withReadOnly(true)), mount(DATA)))
        .containsExactly(new VolumeUse("data", true, Scope.SINGLE));
  }

  @Test
  void labelOptsOutOfPinning() {
    assertThat(uses(1, mount(DATA.withVolumeLabels(Map.of(Volume.PIN_LABEL, "false")))))
        .containsExactly(new VolumeUse("data", true, Scope.UNPINNED));
  }

  @Test
  void specMountsTheVolumeOfEverySlotEvenWithoutReplicas() {
    ServiceSpec spec = SpecModifier.volume("db2{{.Task.Slot}}-data").apply(Samples.spec("db", 0));

    assertThat(List.of("db21-data", "db2130-data", "db2-data", "db31-data", "db21"))
        .filteredOn(name -> VolumeUse.isMountedBy(Samples.id("db"), spec, name))
        .containsExactly("db21-data", "db2130-data");
  }
}
