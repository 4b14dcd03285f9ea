package dev.skep.manifests.validate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Tree;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

class SchemaInitializationTest {
  /** Reading a Policy document before any Compose file initializes the classes in this order. */
  @Test
  void composeSchemaIsCompleteWhenServiceSchemaIsInitializedFirst() throws Exception {
    URL[] classpath = {location(ComposeSchema.class), location(Tree.class)};
    try (URLClassLoader loader = new URLClassLoader(classpath, null)) {
      Class.forName(ServiceSchema.class.getName(), true, loader);
      Field file = loader.loadClass(ComposeSchema.class.getName()).getDeclaredField("FILE");
      file.setAccessible(true);

      assertThat(String.valueOf(file.get(null))).doesNotContain("=null");
    }
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
