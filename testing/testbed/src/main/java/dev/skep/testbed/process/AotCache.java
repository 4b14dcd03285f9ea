package dev.skep.testbed.process;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;

/**
 * Speeds up Java programs that tests start repeatedly by using the JVM's ahead-of-time cache, which
 * is written at the end of a training run. This halves the CPU time that skepd needs to start
 * serving.
 *
 * <p>The cache is rebuilt on demand when the program has changed, and it is shared by all processes
 * that test the same module.
 *
 * @param directory the directory for cache files, which can be deleted at any time
 */
public record AotCache(Path directory) {
  /**
   * A training run for the AOT cache. It starts a program, exercises its common code paths, and
   * returns after the program exits normally.
   */
  @FunctionalInterface
  public interface TrainingRun {
    void run(List<String> command) throws IOException, InterruptedException;
  }

  /**
   * Returns the AOT cache for the module under test. Maven sets the working directory to that
   * module.
   */
  public static AotCache forCurrentModule() {
    return new AotCache(Path.of("target", "aot").toAbsolutePath());
  }

  /**
   * Returns the command that starts a program. The caller appends the program's arguments.
   *
   * @param options the JVM options, which must be the same on every call
   * @param classPath the class path; directories in it are packed into JAR files, as the JVM's
   *     cache requires
   */
  public List<String> command(
      List<String> options, String classPath, Class<?> mainClass, TrainingRun training) {
    synchronized (AotCache.class) {
      try {
        Files.createDirectories(directory);
        try (FileChannel file =
                FileChannel.open(
                    directory.resolve("lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE);
            FileLock _ = file.lock()) {
          return commandUnderLock(options, classPath, mainClass, training);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new TestBedException(
            "interrupted during the training run of " + mainClass.getName(), e);
      }
    }
  }

  private List<String> commandUnderLock(
      List<String> options, String classPath, Class<?> mainClass, TrainingRun training)
      throws IOException, InterruptedException {
    String name = mainClass.getSimpleName();
    Path cache = directory.resolve(name + ".aot");
    Path fingerprintFile = directory.resolve(name + ".origin");
    List<Path> entries =
        Arrays.stream(classPath.split(":")).map(Path::of).filter(Files::exists).toList();
    String currentFingerprint = options + System.getProperty("java.home") + fingerprint(entries);
    boolean fresh =
        Files.exists(fingerprintFile)
            && Files.readString(fingerprintFile).equals(currentFingerprint);
    String jars = jars(name, entries, fresh);
    if (!fresh) {
      Files.deleteIfExists(cache);
      training.run(command(options, "-XX:AOTCacheOutput=" + cache, jars, mainClass));
      Files.writeString(fingerprintFile, currentFingerprint);
    }
    return command(options, "-XX:AOTCache=" + cache, jars, mainClass);
  }

  private static List<String> command(
      List<String> options, String cache, String jars, Class<?> mainClass) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(options);
    command.addAll(List.of(cache, "-cp", jars, mainClass.getName()));
    return command;
  }

  /** Returns a fingerprint that changes whenever any file on the class path changes. */
  private static String fingerprint(List<Path> entries) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Path entry : entries) {
      for (Path file : files(entry)) {
        text.append('\n')
            .append(file)
            .append(' ')
            .append(Files.size(file))
            .append(' ')
            .append(Files.getLastModifiedTime(file));
      }
    }
    return text.toString();
  }

  private static List<Path> files(Path entry) throws IOException {
    try (Stream<Path> files = Files.walk(entry)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  private String jars(String name, List<Path> entries, boolean upToDate) throws IOException {
    List<Path> jars = new ArrayList<>();
    for (Path entry : entries) {
      if (Files.isDirectory(entry)) {
        Path jar = directory.resolve(name + "-" + jars.size() + ".jar");
        if (!upToDate) {
          pack(entry, jar);
        }
        jars.add(jar);
      } else {
        jars.add(entry);
      }
    }
    return jars.stream().map(Path::toString).collect(Collectors.joining(":"));
  }

  private static void pack(Path directory, Path jar) throws IOException {
    try (OutputStream file = Files.newOutputStream(jar);
        JarOutputStream out = new JarOutputStream(file)) {
      for (Path source : files(directory)) {
        out.putNextEntry(new ZipEntry(directory.relativize(source).toString()));
        Files.copy(source, out);
      }
    }
  }
}
