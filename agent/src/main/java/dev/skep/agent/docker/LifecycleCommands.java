package dev.skep.agent.docker;

import com.github.dockerjava.api.command.InspectExecResponse;
import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.ControlGroup;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.value.Immutable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs hooks and readiness checks. Their output is discarded, because it can contain secrets. */
final class LifecycleCommands {
  /** Limits the entries that removed containers leave behind. It exceeds a node's containers. */
  private static final int MAX_UNFINISHED = 4096;

  private final DockerEngine engine;

  /** The readiness checks that may still be running, by container. */
  private final Map<String, ContainerExec> unfinished = new ConcurrentHashMap<>();

  LifecycleCommands(DockerEngine engine) {
    this.engine = engine;
  }

  int runHook(String container, LifecycleHook hook) throws RuntimeFailure {
    Optional<ContainerExec> earlier = findRunning(container, hook.command());
    ContainerExec exec =
        earlier.isPresent()
            ? earlier.get()
            : ContainerExec.create(
                engine,
                container,
                hook.command(),
                hook.environment(),
                options ->
                    options
                        .withUser(hook.user())
                        .withPrivileged(hook.privileged())
                        .withWorkingDir(hook.workingDir()));
    int code = earlier.isPresent() ? exec.await(hook.timeout()) : exec.run(hook.timeout(), _ -> {});
    if (code == Exit.TIMED_OUT) {
      killIfRunning(container, exec);
    }
    return code;
  }

  int runReadinessCheck(String container, ReadinessCheck check) throws RuntimeFailure {
    @Nullable ContainerExec earlier = unfinished.get(container);
    if (earlier != null && killIfRunning(container, earlier)) {
      return Exit.TIMED_OUT;
    }
    if (unfinished.size() >= MAX_UNFINISHED) {
      unfinished.clear();
    }
    ContainerExec exec =
        ContainerExec.create(engine, container, check.command(), Map.of(), options -> options);
    unfinished.put(container, exec);
    int code = exec.run(check.timeout(), _ -> {});
    if (code != Exit.TIMED_OUT || !killIfRunning(container, exec)) {
      unfinished.remove(container);
    }
    return code;
  }

  private Optional<ContainerExec> findRunning(String container, List<String> command)
      throws RuntimeFailure {
    for (String id :
        Immutable.list(
            engine.query(docker -> docker.inspectContainerCmd(container)).getExecIds())) {
      ContainerExec exec = new ContainerExec(engine, id);
      if (exec.inspectIfRunning()
          .map(InspectExecResponse::getProcessConfig)
          .filter(it -> command.getFirst().equals(it.getEntryPoint()))
          .filter(
              it -> command.subList(1, command.size()).equals(Immutable.list(it.getArguments())))
          .isPresent()) {
        return Optional.of(exec);
      }
    }
    return Optional.empty();
  }

  /**
   * Kills a command and its descendants, which the Engine API cannot do. Returns whether it was
   * running.
   */
  private static boolean killIfRunning(String container, ContainerExec exec) throws RuntimeFailure {
    Optional<InspectExecResponse> running = exec.inspectIfRunning();
    running
        .map(InspectExecResponse::getPidLong)
        .filter(pid -> pid > 0)
        .flatMap(pid -> findProcess(container, pid))
        .map(process -> Stream.concat(Stream.of(process), process.descendants()).toList())
        .ifPresent(all -> all.forEach(ProcessHandle::destroyForcibly));
    return running.isPresent();
  }

  /**
   * Finds a process of a container by its ID in the engine's PID namespace, which may be nested in
   * this one.
   */
  private static Optional<ProcessHandle> findProcess(String container, long pid) {
    Predicate<ProcessHandle> inContainer =
        process -> !ControlGroup.of(container, read(process, "cgroup")).isEmpty();
    // NSpid has the ID in each namespace, and ends with that of the container; see proc(5).
    Predicate<String> hasId = Pattern.compile("NSpid:.*\\t" + pid + "\\t[0-9]+").asMatchPredicate();
    return ProcessHandle.of(pid)
        .filter(inContainer)
        .or(() ->
            ProcessHandle.allProcesses()
                .filter(inContainer)
                .filter(process -> read(process, "status").stream().anyMatch(hasId))
                .findFirst());
  }

  private static List<String> read(ProcessHandle process, String file) {
    try {
      return Files.readAllLines(
          Path.of("/proc/" + process.pid(), file), StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      // The process has exited.
      return List.of();
    }
  }
}
