package dev.skep.runner;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A project with the modules {@code core} and {@code app} in a temporary directory. */
record SampleProject(Path root) {
  Project project() {
    if (!Files.exists(root.resolve("pom.xml"))) {
      write("pom.xml", "<module>core</module>\n<module>app</module>\n");
      write("core/pom.xml", "");
      write("app/pom.xml", "");
    }
    return Project.at(root);
  }

  /** Writes a source file of the package {@code dev.MODULE}, and returns its path. */
  String source(String module, String name, String code) {
    String set = name.endsWith("Test") || name.endsWith("IT") ? "test" : "main";
    return write("%s/src/%s/java/dev/%s/%s.java".formatted(module, set, module, name), code);
  }

  /** Writes a file, and returns its path. */
  String write(String file, String content) {
    try {
      Files.createDirectories(root.resolve(file).getParent());
      Files.writeString(root.resolve(file), content);
      return file;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
