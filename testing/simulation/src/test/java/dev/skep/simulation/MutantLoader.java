package dev.skep.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Loads a private copy of skep and the simulation, in which the classes of one source file are
 * replaced. The libraries are shared with the test, and so is the module {@code api} unless it
 * contains the bug. Shared classes are compiled to machine code only once.
 */
final class MutantLoader extends ClassLoader {
  private static final String SKEP = "dev.skep.";
  private static final String API = "dev.skep.api.";

  private final Path mutated;
  private final boolean sharesApi;

  /**
   * Creates a class loader.
   *
   * @param mutated the directory of the class files that contain the bug
   */
  MutantLoader(Path mutated) {
    super(MutantLoader.class.getClassLoader());
    this.mutated = mutated;
    sharesApi = !Files.exists(mutated.resolve(API.replace('.', '/')));
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith(SKEP) || (sharesApi && name.startsWith(API))) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      @Nullable Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    String file = name.replace('.', '/') + ".class";
    Path replacement = mutated.resolve(file);
    try (InputStream in =
        Files.exists(replacement) ? Files.newInputStream(replacement) : getResourceAsStream(file)) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = in.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }
}
