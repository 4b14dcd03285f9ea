package dev.skep.net.overlay;

import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.TableCache;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Manages the load balancer namespaces of a node's networks, keyed by VNI. */
final class LoadBalancerNamespaces {
  private static final Pattern VNI = Pattern.compile("\\d{1,8}");

  private final NamespaceDirectory directory;
  private final Map<Integer, Map<String, TableCache>> rules = new HashMap<>();

  LoadBalancerNamespaces(NamespaceDirectory directory) {
    this.directory = directory;
  }

  /** A network's load balancer namespace and its nftables table. */
  record LoadBalancer(NetworkNamespace namespace, Map<String, TableCache> tables) {}

  Set<Integer> listVnis() {
    return directory.names().stream()
        .filter(VNI.asMatchPredicate())
        .map(Integer::valueOf)
        .collect(Collectors.toSet());
  }

  Optional<LoadBalancer> find(int vni) {
    return directory
        .find(Integer.toString(vni))
        .map(namespace ->
            new LoadBalancer(namespace, rules.computeIfAbsent(vni, _ -> new HashMap<>())));
  }

  /**
   * Returns the namespace of the WireGuard device, which cannot be entered if it does not exist.
   */
  NetworkNamespace wireGuardNamespace() {
    return new NetworkNamespace(directory.path().resolve(EncryptedNetwork.NAMESPACE));
  }

  NetworkNamespace create(int vni) {
    // The ruleset generation restarts in a new namespace, so the cached table must be dropped.
    rules.remove(vni);
    return directory.create(Integer.toString(vni));
  }

  void remove(int vni) {
    rules.remove(vni);
    directory.remove(Integer.toString(vni));
  }
}
