package dev.skep.api.wire.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.json.Mapping;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests updates of an autoscaled service through the Docker API. */
class AutoscaleCodecTest {
  private static final ServiceSpec CURRENT =
      Samples.spec("web", 5)
          .withAutoscale(new Autoscale(2, 8, 70, 0, 0, Duration.ZERO, Duration.ZERO));
  private static final Mapping THREE_REPLICAS =
      ServiceCodec.write(CURRENT.withMode(new ServiceSpec.Mode.Replicated(3)));

  @Test
  void editedSpecChangesTheCountAndKeepsTheSettings() {
    ServiceSpec read = ServiceCodec.read(THREE_REPLICAS, CURRENT, InvalidFieldListener.IGNORE);

    assertThat(read.replicas()).hasValue(3);
    assertThat(read.autoscale()).isEqualTo(CURRENT.autoscale());
  }

  @Test
  void specFromAStackFileKeepsTheCount() {
    Mapping deployed =
        THREE_REPLICAS.with(
            "TaskTemplate", THREE_REPLICAS.mappingOrEmpty("TaskTemplate").without("Runtime"));

    assertThat(ServiceCodec.read(deployed, CURRENT, InvalidFieldListener.IGNORE).replicas())
        .hasValue(5);
  }
}
