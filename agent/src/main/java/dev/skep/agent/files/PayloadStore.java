package dev.skep.agent.files;

import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** In-memory store of secret data, config data and registry credentials, keyed by digest. */
public final class PayloadStore {
  /**
   * Maximum total size, in bytes, of secrets, configs and credentials that no task references. They
   * are retained because a session sends each one only once and a later task may need it. The limit
   * prevents unbounded memory growth in a long session.
   */
  private static final long MAX_UNREFERENCED_BYTES = 32L << 20;

  private final Map<String, Bytes> contents = new LinkedHashMap<>();

  /** Stores the secrets, configs and registry credentials received from a manager. */
  public synchronized void add(List<Payload> payloads) {
    payloads.forEach(payload -> contents.put(payload.digest(), payload.content()));
  }

  /** Evicts the oldest unreferenced payloads until their total size is within the limit. */
  public synchronized void prune(Collection<AssignedTask> tasks) {
    Set<String> used =
        tasks.stream()
            .flatMap(task ->
                Stream.concat(
                    references(task.spec().container()).map(FileReference::digest),
                    task.logins().stream().map(AssignedTask.Login::digest)))
            .collect(Collectors.toSet());
    long unreferencedBytes =
        contents.entrySet().stream()
            .filter(entry -> !used.contains(entry.getKey()))
            .mapToLong(entry -> entry.getValue().length())
            .sum();
    Iterator<Map.Entry<String, Bytes>> oldest = contents.entrySet().iterator();
    while (unreferencedBytes > MAX_UNREFERENCED_BYTES && oldest.hasNext()) {
      Map.Entry<String, Bytes> entry = oldest.next();
      if (!used.contains(entry.getKey())) {
        unreferencedBytes -= entry.getValue().length();
        oldest.remove();
      }
    }
  }

  /**
   * Describes the secrets, configs and credentials of a task that have not been received. Returns
   * an empty string if none are missing.
   */
  public synchronized String describeMissing(AssignedTask task) {
    ContainerSpec container = task.spec().container();
    if (container.secrets().isEmpty() && container.configs().isEmpty() && task.logins().isEmpty()) {
      return "";
    }
    return Stream.of(
            container.secrets().stream()
                .filter(this::isMissing)
                .map(file -> "secret " + file.name()),
            container.configs().stream()
                .filter(this::isMissing)
                .map(file -> "config " + file.name()),
            Stream.of("registry credentials for " + container.image())
                .filter(_ -> task.logins().stream().anyMatch(login -> isMissing(login.digest()))))
        .flatMap(Function.identity())
        .collect(Collectors.joining(", "));
  }

  /** Returns the registry credentials to try for pulling the task's image, in order. */
  public synchronized List<RegistryCredentials> credentialsFor(AssignedTask task) {
    return task.logins().stream()
        .flatMap(login ->
            Stream.ofNullable(contents.get(login.digest()))
                .map(header -> new RegistryCredentials(header, login.description())))
        .toList();
  }

  /** Returns the secret and config data that a task references, keyed by digest. */
  public synchronized Map<String, Bytes> payloadsFor(AssignedTask task) {
    Map<String, Bytes> found = new HashMap<>();
    references(task.spec().container())
        .forEach(file -> {
          Bytes content = contents.get(file.digest());
          if (content != null) {
            found.put(file.digest(), content);
          }
        });
    return found;
  }

  /**
   * Returns whether the data of a secret or config has not arrived yet. A reference without a
   * digest was never resolved, so no data is expected and it does not count as missing.
   */
  private boolean isMissing(FileReference file) {
    return isMissing(file.digest());
  }

  private boolean isMissing(String digest) {
    return !digest.isEmpty() && !contents.containsKey(digest);
  }

  private static Stream<FileReference> references(ContainerSpec container) {
    return Stream.concat(container.secrets().stream(), container.configs().stream());
  }
}
