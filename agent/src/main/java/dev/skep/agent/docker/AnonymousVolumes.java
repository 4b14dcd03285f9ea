package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerMount;
import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Volume;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the anonymous volumes of an ended container into volumes of its slot. A container has such
 * volumes at kept paths if it was created before all of its cluster's daemons were upgraded.
 */
record AnonymousVolumes(DockerEngine engine) {
  /** The part of an inspection that {@link EngineModel} omits. */
  record Mounted(@JsonProperty("Mounts") @Nullable List<ContainerMount> mounts) {}

  /** Keeps the data of a container that has exited. It can be repeated after a crash. */
  void keep(AssignedTask task, InspectContainerResponse container) throws RuntimeFailure {
    String path = "/containers/" + EnginePaths.segment(container.getId()) + "/json";
    List<ContainerMount> mounts =
        engine.find(path, Mounted.class).map(Mounted::mounts).orElse(List.of());
    for (Mount slot : SlotMounts.of(task, ContainerInspection.imageVolumes(container))) {
      Optional<String> anonymous =
          mounts.stream()
              .filter(it -> Strings.normalizePath(slot.target()).equals(it.getDestination()))
              .map(it -> orEmpty(it.getName()))
              .filter(Volume::isAnonymous)
              .findFirst();
      Optional<Entry> source =
          anonymous.isEmpty() ? Optional.empty() : Entry.find(engine, anonymous.get());
      if (source.flatMap(StampFile::directoryOf).isPresent()) {
        engine.query(docker ->
            docker.createVolumeCmd().withName(slot.source()).withLabels(slot.volumeLabels()));
        Path data = Path.of(orEmpty(source.get().mountpoint()));
        Path volumes = data.resolve("../..").normalize();
        rename(data, volumes.resolve(slot.source()).resolve(data.getFileName()));
      }
    }
  }

  /** The engine cannot rename a volume. The kernel replaces only a directory that is empty. */
  private static void rename(Path from, Path to) throws RuntimeFailure {
    try {
      if (isEmpty(to) && Files.exists(from) && !isEmpty(from)) {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(to.getParent())) {
          directory.force(true);
        }
      }
      Files.createDirectories(from);
    } catch (IOException e) {
      throw new RuntimeFailure.Unavailable("cannot keep the data of an anonymous volume: " + e);
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.findAny().isEmpty();
    }
  }
}
