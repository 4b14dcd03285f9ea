package dev.skep.server.ops.git;

import dev.skep.admission.gitsync.Handover;
import dev.skep.api.Id;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.git.GitException;
import dev.skep.server.leader.git.GitRemote;
import dev.skep.server.leader.git.SourceManifests;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out which objects move between a Git source and the others. Not thread-safe. */
final class SourceDirectory {
  /** Time to wait for other sources. After it, their last known commits are used. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final Logger LOG = LoggerFactory.getLogger(SourceDirectory.class);

  private final ClusterAccess cluster;
  private final GitClient git;
  private final Map<Id, Declared> known = new ConcurrentHashMap<>();

  private record Declared(GitSourceSpec spec, String commit, Optional<Set<ObjectName>> objects) {}

  SourceDirectory(ClusterAccess cluster, GitClient git) {
    this.cluster = cluster;
    this.git = git;
  }

  /** Reads the current commits of the relevant sources, and returns the objects that move. */
  Set<ObjectName> transferred(Handover handover) throws InterruptedException {
    List<GitSource> others = handover.sourcesToConsult();
    known.keySet().removeIf(id -> handover.state().gitSource(id).isEmpty());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads.invokeAll(
          others.stream().<Callable<Boolean>>map(other -> () -> refresh(other)).toList(),
          TIMEOUT.toMillis(),
          TimeUnit.MILLISECONDS);
    }
    Map<GitSource, Set<ObjectName>> declared = new HashMap<>();
    for (GitSource other : others) {
      objectsOf(other).ifPresent(objects -> declared.put(other, objects));
    }
    return handover.transferred(declared);
  }

  /** Returns the relevant sources that {@link #transferred} could not read. */
  List<GitSource> unreadable(Handover handover) {
    return handover.sourcesToConsult().stream().filter(it -> objectsOf(it).isEmpty()).toList();
  }

  private Optional<Set<ObjectName>> objectsOf(GitSource source) {
    return Optional.ofNullable(known.get(source.id()))
        .filter(found -> found.spec().appliesLike(source.spec()))
        .flatMap(Declared::objects);
  }

  private boolean refresh(GitSource source) throws InterruptedException {
    GitSourceSpec spec = source.spec();
    @Nullable Declared last = known.get(source.id());
    try {
      GitRemote remote = GitRemote.of(cluster, spec);
      if (last == null || !last.spec().equals(spec) || !last.commit().equals(git.poll(remote))) {
        known.put(
            source.id(),
            git.fetch(
                remote,
                spec.ref(),
                checkout ->
                    new Declared(
                        spec,
                        checkout.commit().id(),
                        new SourceManifests(spec, checkout).names())));
      }
      return true;
    } catch (GitException e) {
      // The source reports the failure in its own status.
      LOG.debug("cannot read Git source {}: {}", source.meta().name(), e.problem());
      return false;
    }
  }
}
