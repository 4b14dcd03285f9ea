package dev.skep.cli.command.list;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManifestExporterTest {
  @Test
  void kindThatAnEarlierManagerLacksHasNoObjects() {
    assertThat(exportWithError(ErrorResponse.NOT_FOUND)).isEmpty();
  }

  @Test
  void otherErrorsFailTheExport() {
    assertThatThrownBy(() -> exportWithError(ErrorResponse.NO_QUORUM))
        .isInstanceOf(DaemonException.class);
  }

  private static String exportWithError(String code) {
    return new ManifestExporter(
            path -> {
              throw new DaemonException(ErrorResponse.of(code, path));
            })
        .exportAll(List.of(ManifestKind.FLOATINGADDRESS));
  }
}
