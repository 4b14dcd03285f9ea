package dev.skep.testbed;

import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Installs volume and log plugins on the engine of a test bed host. They use the host's Python. */
public record HostedPlugins(Host host) {
  private static final String CONFIG =
      """
      {"entrypoint": ["/usr/bin/python3", "/plugin.py", "/run/docker/plugins/p.sock", "/data", "/log/plugin.out"],
       "interface": {"types": ["docker.%s/1.0"], "socket": "p.sock"},
       "network": {"type": "host"},
       "propagatedMount": "/data",
       "mounts": [
         {"type": "bind", "source": "/usr", "destination": "/usr", "options": ["rbind", "ro"]},
         {"type": "bind", "source": "%s", "destination": "/log", "options": ["rbind"]}]}
      """;

  /**
   * Creates and enables a managed plugin.
   *
   * @param type {@code volumedriver} or {@code logdriver}; a host can have one plugin of each
   */
  public void install(String name, String type) throws IOException {
    Path directory = host.directory().resolve(type);
    Path root = directory.resolve("rootfs");
    writeProgram(root);
    // The engine rejects a second plugin with the same files.
    Files.createFile(root.resolve(type));
    Files.createSymbolicLink(root.resolve("lib"), Path.of("usr/lib"));
    Files.createSymbolicLink(root.resolve("lib64"), Path.of("usr/lib64"));
    Files.writeString(directory.resolve("config.json"), CONFIG.formatted(type, host.logs()));
    host.docker("plugin", "create", name, directory.toString()).orThrow();
    host.docker("plugin", "enable", name).orThrow();
  }

  /** Starts a legacy volume plugin, which is a process that the engine finds by its socket. */
  public void startLegacy(String name) throws IOException {
    Path directory = host.directory().resolve(name);
    host.start(
        ProcessSpec.of(
            name,
            "/usr/bin/python3",
            writeProgram(directory).toString(),
            "/run/docker/plugins/" + name + ".sock",
            directory.resolve("volumes").toString(),
            "/dev/null"));
  }

  /** Returns whether the log plugin has received an entry that contains a string. */
  public boolean hasLogged(String text) {
    return host.exec("grep", "-qF", text, host.logs().resolve("plugin.out").toString()).succeeded();
  }

  private static Path writeProgram(Path directory) throws IOException {
    Prerequisites.ensureForHardenedEngines();
    return Files.write(
        Files.createDirectories(directory).resolve("plugin.py"),
        TestBedDirectory.scriptOnClassPath("plugin.py"));
  }
}
