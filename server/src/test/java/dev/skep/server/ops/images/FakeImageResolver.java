package dev.skep.server.ops.images;

import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.server.leader.tag.TagRegistry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A fake engine and registry that store only image names, digests and platforms. */
public final class FakeImageResolver implements ImageResolver, TagRegistry {
  private final Map<String, RemoteImage> registry = new ConcurrentHashMap<>();
  private final Map<String, LocalImage> localImages = new ConcurrentHashMap<>();
  private final AtomicInteger requestCount = new AtomicInteger();
  private volatile boolean unreachable;
  private volatile List<String> insecureRanges = List.of();

  /** Points a tag in the registry to the given digest, replacing any previous one. */
  public void push(String image, String digest, String... platforms) {
    RemoteImage pushed = new RemoteImage(digest, List.of(platforms));
    registry.put(image, pushed);
    registry.put(ImageName.of(image).repository() + "@" + digest, pushed);
  }

  /** Adds an image to the local engine. */
  void load(String image, String id, Origin origin) {
    localImages.put(image, new LocalImage(id, "linux/amd64", origin));
  }

  /** Sets whether the registry is unreachable. */
  public void setUnreachable(boolean unreachable) {
    this.unreachable = unreachable;
  }

  /** Sets the CIDR ranges of the engine's insecure registries. */
  public void setInsecureRanges(List<String> ranges) {
    insecureRanges = ranges;
  }

  @Override
  public RegistrySettings registrySettings(ImageName image) {
    return new RegistrySettings(false, insecureRanges, List.of(), Optional.empty());
  }

  /** Returns the number of requests sent to the registry. */
  int requestCount() {
    return requestCount.get();
  }

  @Override
  public RemoteImage resolveRemote(String image, Optional<Bytes> login) throws RuntimeFailure {
    requestCount.incrementAndGet();
    if (unreachable) {
      throw new RuntimeFailure.Unavailable("no route to host");
    }
    RemoteImage found = registry.get(image);
    if (found == null) {
      throw new RuntimeFailure.Rejected("manifest unknown");
    }
    return found;
  }

  @Override
  public String digest(ImageName tag, List<RegistryCredentials> logins) throws RuntimeFailure {
    return resolveWithAny(tag.toString(), logins).digest();
  }

  @Override
  public Map<String, Set<String>> manifests(ImageName pinned, List<RegistryCredentials> logins) {
    return Stream.ofNullable(registry.get(pinned.repository() + "@" + pinned.digest()))
        .flatMap(image -> image.platforms().stream())
        .collect(Collectors.toMap(platform -> platform, _ -> Set.of(pinned.digest())));
  }

  /** Accepts only the password {@code hunter2}. */
  @Override
  public void verifyLogin(RegistryName name, RegistryAuth credentials) throws RuntimeFailure {
    if (unreachable) {
      throw new RuntimeFailure.Unavailable("no route to host");
    } else if (!credentials.password().equals("hunter2")) {
      throw new RuntimeFailure.Rejected("401 Unauthorized");
    }
  }

  @Override
  public Optional<LocalImage> findLocal(String image) {
    return Optional.ofNullable(localImages.get(image));
  }

  @Override
  public void close() {}
}
