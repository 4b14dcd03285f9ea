package dev.skep.agent.proxy;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The desired state of the node's proxy. Its parts arrive separately, and are empty until then.
 *
 * @param certificates the PEM files and maintenance pages of the configuration, by digest
 * @param tasks the proxy tasks that should run
 * @param ingress the ingress network
 * @param revision the revision of the node's networks
 */
record DesiredProxy(
    Optional<ProxyConfig> config,
    Map<String, Bytes> certificates,
    Optional<Set<Id>> tasks,
    Optional<Overlay> ingress,
    long revision) {

  static final DesiredProxy UNKNOWN =
      new DesiredProxy(Optional.empty(), Map.of(), Optional.empty(), Optional.empty(), 0);

  /** Applies an update, which omits the certificates of the previous configuration. */
  DesiredProxy withUpdate(ProxyUpdate update) {
    Map<String, Bytes> all = new HashMap<>(certificates);
    update.certificates().forEach(pem -> all.put(pem.digest(), pem.content()));
    all.keySet().retainAll(update.config().fileDigests());
    return new DesiredProxy(
        Optional.of(update.config()), Map.copyOf(all), tasks, ingress, revision);
  }

  DesiredProxy withTasks(Set<Id> active) {
    return new DesiredProxy(config, certificates, Optional.of(active), ingress, revision);
  }

  DesiredProxy withNetworks(NodeNetworks networks) {
    Optional<Overlay> overlay = networks.overlays().stream().filter(Overlay::isIngress).findFirst();
    return new DesiredProxy(config, certificates, tasks, overlay, networks.revision());
  }

  /** Returns the configuration, or empty if a part of it has not arrived yet. */
  Optional<RenderedConfig> render(ProxyLayout layout) {
    return config.flatMap(routes ->
        ingress.map(overlay -> ProxyRenderer.render(routes, certificates, overlay, layout)));
  }
}
