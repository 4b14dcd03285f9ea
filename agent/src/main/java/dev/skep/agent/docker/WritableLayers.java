package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orZero;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.skep.agent.docker.host.DirectorySize;
import dev.skep.agent.runtime.NodeStorage.Size;
import dev.skep.agent.runtime.RuntimeFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Measures the writable layers of containers. Thread-safe. */
final class WritableLayers {
  /** The upper directory of the root mount in proc_pid_mountinfo(5). */
  private static final Pattern ROOT_MOUNT =
      Pattern.compile(
          "^\\S+ \\S+ \\S+ / / .* - overlay .*,upperdir=(/[^,\\s]+)", Pattern.MULTILINE);

  private final DockerEngine engine;
  private final Path procRoot;

  /** By container ID. The containerd store reveals a directory only while its container runs. */
  private final Map<String, Path> directories = new ConcurrentHashMap<>();

  /** The part of an inspect response that locates a layer. docker-java omits the directory. */
  record Inspection(
      @JsonProperty("GraphDriver") @Nullable Driver driver,
      @JsonProperty("State") @Nullable State state) {}

  record Driver(@JsonProperty("Data") @Nullable Map<String, String> data) {}

  record State(@JsonProperty("Pid") long pid) {}

  WritableLayers(DockerEngine engine, Path procRoot) {
    this.engine = engine;
    this.procRoot = procRoot;
  }

  /** Discards what is known about all other containers. */
  void retain(Collection<String> containers) {
    directories.keySet().retainAll(containers);
  }

  /** Returns the size of a layer. Inodes are counted only if its directory is known. */
  Size measure(String container) throws RuntimeFailure {
    Optional<Path> directory = Optional.ofNullable(directories.get(container));
    if (directory.isEmpty()) {
      directory =
          engine.find("/containers/" + container + "/json", Inspection.class).flatMap(this::locate);
    }
    if (directory.isPresent()) {
      directories.put(container, directory.get());
      return DirectorySize.of(directory.get());
    }
    try {
      return engine
          .find(docker -> docker.inspectContainerCmd(container).withSize(true))
          .map(found -> new Size(Math.max(0, orZero(found.getSizeRw())), 0, true))
          .orElse(Size.ZERO);
    } catch (RuntimeFailure.Rejected _) {
      // The container is being removed.
      return new Size(0, 0, false);
    }
  }

  private Optional<Path> locate(Inspection container) {
    return Optional.ofNullable(container.driver())
        .map(Driver::data)
        .map(data -> data.get("UpperDir"))
        .or(() ->
            Optional.ofNullable(container.state()).flatMap(state -> upperDirectoryOf(state.pid())))
        .map(Path::of)
        .filter(path -> path.isAbsolute() && Files.isDirectory(path));
  }

  private Optional<String> upperDirectoryOf(long pid) {
    try {
      Matcher root =
          ROOT_MOUNT.matcher(
              Files.readString(procRoot.resolve(pid + "/mountinfo"), StandardCharsets.ISO_8859_1));
      return root.find() ? Optional.of(root.group(1)) : Optional.empty();
    } catch (IOException _) {
      // The container is not running.
      return Optional.empty();
    }
  }
}
