package dev.skep.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SchemasTest {
  @Test
  void loadsSchemaByKindName() {
    assertThat(Schemas.read(Schemas.fileNameOf("Node")))
        .startsWith("{")
        .contains("\"availability\"")
        .endsWith("}\n");
  }
}
