package dev.skep.testbed;

import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * The latest HAProxy from Debian sid, which runs with its own libraries. Debian 12's is too old.
 */
public final class HaproxyBuild {
  /** Libraries that are not listed come with the installed package. */
  private static final SidPackages PACKAGES =
      new SidPackages(
          "haproxy",
          List.of(
              "haproxy",
              "libc6",
              "libssl3t64",
              "libcrypt1",
              "liblua5.4-0",
              "libpcre2-8-0",
              "libjemalloc2"));

  /** The master process executes its first argument again on a reload, so that is this script. */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      for loader in '%1$s'/lib/*/ld-linux*; do
        exec "$loader" --library-path "${loader%%/*}" --argv0 "$0" '%1$s/sbin/haproxy' "$@"
      done
      """;

  /** The link to the dynamic loader gives the processes their usual name. */
  private static final String LAYER =
      """
      cd "$0"; mkdir -p tree/bin tree/opt/haproxy; cd tree/opt/haproxy
      cp -a "$1"/lib/*-linux-gnu*/lib*.so* "$1"/lib/*-linux-gnu*/ld-linux* .
      cp "$1/sbin/haproxy" program; ln -s ld-linux* haproxy; cd ../..
      cat >bin/haproxy <<'END'
      #!/bin/sh
      exec /opt/haproxy/haproxy --library-path /opt/haproxy --argv0 "$0" /opt/haproxy/program "$@"
      END
      chmod -R a+rx .
      tar -c --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -f ../layer.tar bin opt
      """;

  private HaproxyBuild() {}

  /**
   * Returns the executable, downloading it if necessary.
   *
   * @param directory a temporary directory for scripts
   */
  public static Path executable(Path directory) throws IOException {
    Prerequisites.ensureForProxy();
    Path launcher = directory.resolve("haproxy");
    Files.writeString(launcher, LAUNCHER.formatted(packages(directory)));
    return Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }

  /**
   * Returns an image layer whose {@code /bin/haproxy} takes precedence over Debian stable's. The
   * image needs that package too, for the libraries that are not listed here.
   */
  static Layer layer(Path cacheDirectory) {
    try {
      Path scratch = Files.createTempDirectory(Files.createDirectories(cacheDirectory), "haproxy");
      try {
        Command.of("sh", "-ec", LAYER, scratch.toString(), packages(scratch).toString())
            .run()
            .orThrow();
        return Layer.read(scratch.resolve("layer.tar"));
      } finally {
        Command.of("rm", "-rf", scratch.toString()).run().orThrow();
      }
    } catch (IOException e) {
      throw new TestBedException("cannot build an image in %s: %s".formatted(cacheDirectory, e), e);
    }
  }

  private static Path packages(Path directory) throws IOException {
    return PACKAGES.get(
        Files.write(directory.resolve("sid.sh"), TestBedDirectory.scriptOnClassPath("sid.sh")));
  }
}
