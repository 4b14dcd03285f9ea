package dev.skep.server.leader.tag;

import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TagStatus;
import dev.skep.api.value.Architectures;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryLogin;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.RequestLogins;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * Compares groups of services with their registries. An instance requests each tag once for each
 * set of logins, so use one for each round of checks. It is thread-safe, and its methods block.
 */
public final class TagChecker {
  private final TagRegistry registry;
  private final Map<Lookup, FutureTask<String>> digests = new ConcurrentHashMap<>();

  private record Lookup(String tag, List<Bytes> logins) {}

  public TagChecker(TagRegistry registry) {
    this.registry = registry;
  }

  /** Checks the tag of a group with the logins that its tasks use. A failure is a result too. */
  public TagObservation check(ClusterAccess cluster, TagGroup group) throws InterruptedException {
    ImageName tag = ImageName.of(group.tag());
    List<RegistryCredentials> logins =
        RequestLogins.stored(
            cluster,
            tag,
            group.services().stream()
                .flatMap(service -> service.logins().stream())
                .sorted(Comparator.comparing(RegistryLogin::storedAt))
                .toList());
    try {
      String digest = digest(tag, logins);
      return TagObservation.of(group, digest, equivalents(group, tag.withDigest(digest), logins));
    } catch (RuntimeFailure e) {
      return TagObservation.failed(group, "cannot check %s: %s".formatted(tag, e.message()));
    }
  }

  private String digest(ImageName tag, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    FutureTask<String> lookup =
        digests.computeIfAbsent(
            new Lookup(tag.tagged(), logins.stream().map(RegistryCredentials::header).toList()),
            _ -> new FutureTask<>(() -> registry.digest(tag, logins)));
    // Only the first call runs the request.
    lookup.run();
    try {
      return lookup.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case RuntimeFailure failure -> throw failure;
        case InterruptedException interrupted -> throw interrupted;
        case null, default -> throw new IllegalStateException("cannot check " + tag, e);
      }
    }
  }

  /** Downloads manifests only for a digest that no member runs or has recorded. */
  private Set<String> equivalents(
      TagGroup group, ImageName latest, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    Set<String> same = new HashSet<>(Set.of(latest.digest()));
    Set<String> unknown = new TreeSet<>();
    for (Service service : group.services()) {
      TagStatus status = service.tagStatus();
      String running = group.spec(service).image().digest();
      if (status.digest().equals(latest.digest())) {
        same.add(status.sameAs());
      } else if (!running.equals(latest.digest())) {
        unknown.addAll(List.of(running, status.digest(), latest.digest()));
        unknown.addAll(status.rolledBack());
      }
    }
    unknown.remove("");
    same.remove("");
    if (!unknown.isEmpty()) {
      Set<String> platforms = platformsOf(group);
      Set<String> images = imagesOf(latest, platforms, logins);
      Set<String> missing = new TreeSet<>(platforms);
      Set<String> offered = registry.manifests(latest, logins).keySet();
      missing.removeIf(it -> offered.isEmpty() || offered.contains(it));
      // The nodes of a service without platforms are not known to be able to run its image.
      boolean known =
          group.services().stream()
              .allMatch(it -> !group.spec(it).task().placement().platforms().isEmpty());
      if (images.isEmpty() || (known && !missing.isEmpty())) {
        throw new RuntimeFailure.Rejected(
            "it has no image for %s; push one".formatted(String.join(" or ", missing)));
      }
      for (String digest : unknown) {
        if (imagesOf(latest.withDigest(digest), platforms, logins).equals(images)) {
          same.add(digest);
        }
      }
    }
    return same;
  }

  /** Returns the digests of the manifests that nodes with the given platforms would pull. */
  private Set<String> imagesOf(
      ImageName pinned, Set<String> platforms, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    Map<String, Set<String>> index = registry.manifests(pinned, logins);
    return index.isEmpty()
        ? Set.of(pinned.digest())
        : index.entrySet().stream()
            .filter(it -> platforms.isEmpty() || platforms.contains(it.getKey()))
            .flatMap(it -> it.getValue().stream())
            .collect(Collectors.toSet());
  }

  /** Returns the platforms of the nodes that can run a member, even if they are down now. */
  private static Set<String> platformsOf(TagGroup group) {
    Set<String> platforms = new TreeSet<>();
    for (Service service : group.services()) {
      ServiceSpec spec = group.spec(service);
      List<String> allowed = spec.task().placement().platforms();
      group
          .state()
          .nodes()
          .filter(NodeEligibility.of(spec)::matches)
          .map(node -> node.description().architecture())
          .filter(architecture -> !architecture.isEmpty())
          .map(architecture -> "linux/" + Architectures.normalize(architecture))
          .filter(platform -> allowed.isEmpty() || allowed.contains(platform))
          .forEach(platforms::add);
    }
    return platforms;
  }
}
