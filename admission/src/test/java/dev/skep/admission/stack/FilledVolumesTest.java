package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.volume.Abandonment;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FilledVolumesTest {
  private static final FileReference DATA = archive("/data", "data");

  private static FileReference archive(String target, String volume) {
    return new FileReference(target, null, "", target, "0", "0", 0444, "", true, volume);
  }

  private static ServiceSpec spec(boolean readOnly, FileReference... files) {
    ServiceSpec spec = Samples.spec("db", 1);
    List<Mount> mounts =
        Stream.of(files)
            .filter(file -> !file.fillsVolume().isEmpty())
            .map(file -> Mount.of(Mount.Type.VOLUME, file.fillsVolume(), file.target(), readOnly))
            .toList();
    ContainerSpec container =
        spec.task().container().withSecrets(List.of(files)).withMounts(mounts);
    return spec.withTask(spec.task().withContainer(container));
  }

  private static List<String> hidden(ServiceSpec live, ServiceSpec next) {
    return FilledVolumes.describeHiddenData(live, next, DATA::equals)
        .map(Abandonment::message)
        .toList();
  }

  @Test
  void newNestedVolumeHidesData() {
    ServiceSpec live = spec(false, DATA);
    ServiceSpec nested = spec(false, DATA, archive("/data/uploads", "uploads"));

    assertThat(hidden(live, nested)).singleElement().asString().contains("at /data/uploads;");
    assertThat(hidden(nested, nested)).isEmpty();
    assertThat(hidden(live, spec(false, DATA, archive("/data2", "other")))).isEmpty();
    assertThat(hidden(live, spec(false, DATA, archive("/data/app.conf", "")))).isEmpty();
  }

  @Test
  void readerLosesTheVolumeWithItsLastWriter() {
    ServiceSpec reader = spec(true, DATA);

    assertThat(hidden(reader, spec(true, DATA.withFillsVolume("")))).hasSize(1);
    assertThat(hidden(reader, reader)).isEmpty();
  }
}
