package dev.skep.server.leader.backup;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.ContainerRunner.Request;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.value.CapturePurpose;
import dev.skep.server.leader.volume.FakeVolumeStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Performs the commands of {@code restic.sh} on {@link FakeVolumeStore}s. All backups share one
 * repository in memory. This class is thread-safe.
 */
public final class FakeRestic {
  /** The number of arguments that precede the script's own. */
  private static final int SHELL_ARGUMENTS = 4;

  private final List<Snapshot> snapshots = new CopyOnWriteArrayList<>();
  private final List<String> commands = new CopyOnWriteArrayList<>();
  private final Map<String, Interceptor> interceptors = new ConcurrentHashMap<>();
  private final Set<String> exchanged = ConcurrentHashMap.newKeySet();

  private final Instant start;

  private int nextId;

  /** The repository's only lock, or null. */
  private volatile @Nullable Lock lock;

  private record Lock(String hostname, boolean exclusive) {
    boolean blocks(String command) {
      return command.equals("prune") || (exclusive && command.matches("open|backup|mark"));
    }
  }

  private record Snapshot(String id, String host, String path, List<String> tags, byte[] archive) {
    String json(Instant start) {
      return """
      {"short_id": "%s", "hostname": "%s", "paths": ["%s"], "tags": ["%s"], "time": "%s"}\
      """
          .formatted(
              id, host, path, String.join("\", \"", tags), start.plusSeconds(Long.parseLong(id)));
    }
  }

  /** Runs after a command has had its effect. It can block, or replace the result. */
  @FunctionalInterface
  public interface Interceptor {
    Exit apply(Exit result) throws InterruptedException;
  }

  public FakeRestic() {
    this(Instant.EPOCH);
  }

  /** Creates a repository whose snapshots are one second apart, beginning at the given time. */
  public FakeRestic(Instant start) {
    this.start = start;
  }

  /** Intercepts the next call of a command, such as {@code open} or {@code exchange}. */
  public void afterNext(String command, Interceptor interceptor) {
    interceptors.put(command, interceptor);
  }

  /** Returns the commands since the last reset. A service's backup command is {@code exec}. */
  public List<String> commands() {
    return List.copyOf(commands);
  }

  /** Clears the recorded commands and the unused interceptors, but keeps the snapshots. */
  public void reset() {
    commands.clear();
    interceptors.clear();
    lock = null;
  }

  /** Locks the repository until a reset, or until a container with the hostname unlocks it. */
  public void lock(String hostname, boolean exclusive) {
    lock = new Lock(hostname, exclusive);
  }

  /** Returns the content of a volume's snapshots, oldest first. */
  public List<byte[]> snapshotsOf(String volume) {
    return snapshots.stream()
        .filter(snapshot -> snapshot.path().equals(ResticOutput.pathOf(volume)))
        .map(Snapshot::archive)
        .toList();
  }

  /** Makes a node run its one-off containers through this object. */
  public void install(FakeVolumeStore volumes) {
    volumes.setContainers(
        new ContainerRunner() {
          @Override
          public void pullIfMissing(String image, List<RegistryCredentials> credentials) {}

          @Override
          public Exit run(Request request) throws RuntimeFailure {
            List<String> arguments = request.command().stream().skip(SHELL_ARGUMENTS).toList();
            @Nullable Lock held = lock;
            if (held != null
                && arguments.getFirst().matches("open|unlock")
                && held.hostname().equals(request.hostname())) {
              lock = null;
            } else if (held != null && held.blocks(arguments.getFirst())) {
              return new Exit(
                  1,
                  "",
                  "repository is already locked by PID 512 on " + held.hostname() + " by root");
            }
            return finish(arguments.getFirst(), perform(volumes, request, arguments));
          }

          @Override
          public void remove(String container) {}

          @Override
          public Exit exec(String container, List<String> command, Duration timeout)
              throws RuntimeFailure {
            return finish("exec", "");
          }
        });
  }

  private Exit finish(String command, String stdout) throws RuntimeFailure {
    commands.add(command);
    Exit result = new Exit(0, stdout, "");
    try {
      return Optional.ofNullable(interceptors.remove(command)).orElse(exit -> exit).apply(result);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RuntimeFailure.Unavailable("interrupted", e);
    }
  }

  /** Returns the command's standard output. */
  private synchronized String perform(
      FakeVolumeStore volumes, Request request, List<String> arguments) {
    return switch (arguments.getFirst()) {
      case "open", "unlock", "verify" -> "";
      case "prune", "forget" -> {
        snapshots.removeIf(snapshot -> arguments.contains(snapshot.id()));
        yield "";
      }
      case "mark" -> {
        arguments.stream().skip(1).forEach(id -> add(request, "/complete-" + id, new byte[0]));
        yield "";
      }
      case "snapshots" ->
          snapshots.stream().map(it -> it.json(start)).collect(Collectors.joining(",", "[", "]"));
      case "backup" -> {
        if (request.mounts().isEmpty()) {
          // The cluster's state, which no test restores from this repository.
          yield "snapshot " + add(request, arguments.get(1), new byte[0]) + " saved\n";
        }
        String volume = arguments.get(1).replace(ResticOutput.pathOf(""), "");
        // Like a directory that was emptied, a deleted capture yields a snapshot without files.
        byte[] archive =
            request.mounts().getFirst().type() == Mount.Type.VOLUME
                ? volumes.get(volume)
                : volumes
                    .capture(volume, CapturePurpose.BACKUP)
                    .map(FakeVolumeStore.Capture::archive)
                    .orElse(new byte[0]);
        yield "snapshot " + add(request, arguments.get(1), archive) + " saved\n";
      }
      case "restore" -> {
        Snapshot snapshot =
            snapshots.stream()
                .filter(it -> it.id().equals(arguments.get(1)))
                .findAny()
                .orElseThrow();
        volumes.put(request.mounts().getFirst().source(), snapshot.archive());
        yield "";
      }
      case "exchange" -> {
        if (exchanged.add(arguments.get(3))) {
          String volume = arguments.get(1).replace("/engine/", "");
          String staging = arguments.get(2).replace("/engine/", "");
          byte[] previous = volumes.get(volume);
          volumes.put(volume, volumes.get(staging));
          volumes.put(staging, previous);
        }
        yield "";
      }
      default -> throw new AssertionError("unknown command " + arguments);
    };
  }

  private String add(Request request, String path, byte[] archive) {
    String id = "%08d".formatted(nextId++);
    String host = Objects.requireNonNull(request.environment().get("SNAPSHOT_HOST"));
    List<String> tags =
        Stream.concat(
                Stream.of(request.environment().get("SNAPSHOT_TAG")),
                request.command().stream()
                    .filter(it -> it.startsWith("--tag="))
                    .map(it -> it.replace("--tag=", "")))
            .toList();
    snapshots.add(new Snapshot(id, host, path, tags, archive));
    return id;
  }
}
