package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.skep.agent.runtime.ContainerRuntime.Provided;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.session.AssignedTask.NetworkAddress;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.Cidr;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster's networks as bridge networks of the engine, known by their labels. Only those with
 * this node's label are touched. One call at a time, so that none is made twice.
 */
final class OverlayNetworks implements AutoCloseable {
  /** The id of the cluster's network that it is a part of. */
  static final String NETWORK = "dev.skep.network";

  private static final String BRIDGE = "com.docker.network.bridge.name";

  private static final Pattern ENGINE_ID = Pattern.compile("\\b[0-9a-f]{64} ");

  private static final Logger LOG = LoggerFactory.getLogger(OverlayNetworks.class);

  private final DockerEngine engine;
  private final Id node;
  private final ToIntFunction<Overlay> mtu;
  private final PlainContainers plain;
  private Map<Id, Overlay> known = Map.of();
  private final NetworkNames names = new NetworkNames();

  /** Why some cannot be made, so that each reason is logged once. */
  private final Map<Id, String> refusals = new HashMap<>();

  /**
   * @param mtu the largest packet that containers on a network may send, in bytes
   * @param processes as in {@link DockerRuntime.Settings}
   */
  OverlayNetworks(DockerEngine engine, Id node, ToIntFunction<Overlay> mtu, Path processes) {
    this.mtu = mtu;
    this.engine = engine;
    this.node = node;
    this.plain = new PlainContainers(engine, processes);
  }

  /**
   * Makes what is missing and removes what is not listed, unless a container is on it. One that
   * would give plain containers other addresses than it should is made anew.
   */
  synchronized Provided provide(List<Overlay> wanted) throws RuntimeFailure {
    known = wanted.stream().collect(Collectors.toMap(Overlay::id, Function.identity()));
    refusals.keySet().retainAll(known.keySet());
    Map<String, Tree> existing = existing();
    for (Map.Entry<String, Tree> entry : List.copyOf(existing.entrySet())) {
      if (wanted.stream().noneMatch(overlay -> isAsWanted(overlay, entry.getValue()))
          && removeUnused(entry.getValue())) {
        existing.remove(entry.getKey());
      }
    }
    List<Overlay> there = new ArrayList<>();
    Map<Id, String> delayed = new HashMap<>();
    for (Overlay overlay : wanted) {
      Optional<String> obstacle = obstacle(overlay, existing.values());
      if (obstacle.isPresent()) {
        delayed.put(overlay.id(), obstacle.get());
        continue;
      }
      try {
        ensure(overlay, existing.get(overlay.id().toString()));
        refusals.remove(overlay.id());
        there.add(overlay);
      } catch (RuntimeFailure.Refused e) {
        if (!e.text().equals(refusals.put(overlay.id(), e.text()))) {
          LOG.warn("{}", e.text());
        }
      }
    }
    plain.show(there.stream().collect(Collectors.toMap(Function.identity(), names::of)));
    return new Provided(there, delayed);
  }

  /**
   * The networks of a task, which are there afterwards.
   *
   * @throws RuntimeFailure.Refused if the engine cannot make one, with the reason and the way out
   * @throws RuntimeFailure.Unavailable if this node has not been told of one
   */
  synchronized List<Overlay> of(AssignedTask task) throws RuntimeFailure {
    if (task.addresses().isEmpty()) {
      return List.of();
    }
    Map<String, Tree> existing = existing();
    List<Overlay> overlays = new ArrayList<>();
    for (NetworkAddress address : task.addresses()) {
      @Nullable Overlay overlay = known.get(address.network());
      if (overlay == null) {
        // The managers tell of it in a moment, or take the task away.
        throw new RuntimeFailure.Unavailable(
            "network " + address.name() + " is not on this node yet");
      }
      ensure(overlay, existing.get(overlay.id().toString()));
      overlays.add(overlay);
    }
    return overlays;
  }

  /** By which name the engine knows a network that is there. */
  String nameOf(Overlay overlay) {
    return names.of(overlay);
  }

  /** This node's networks, by their ids in the cluster. */
  private Map<String, Tree> existing() throws RuntimeFailure {
    List<Tree> found =
        engine
            .ask(EngineRequest.get("/networks").withFilters(Map.of("label", Labels.filter(node))))
            .items();
    Map<String, Tree> existing = new HashMap<>();
    found.forEach(network -> existing.put(network.at("Labels").at(NETWORK).text(), network));
    names.learn(existing);
    return existing;
  }

  private static boolean isPartOf(Overlay overlay, Tree network) {
    return overlay.id().toString().equals(network.at("Labels").at(NETWORK).text());
  }

  /**
   * What this node still has of a former network may have the same name, number or addresses as a
   * new one, and the engine takes only one such. It goes with its last container.
   */
  private Optional<String> obstacle(Overlay wanted, Collection<Tree> existing) {
    return existing.stream()
        .filter(network -> known.values().stream().noneMatch(one -> isPartOf(one, network)))
        .filter(network -> isInTheWay(network, wanted))
        .map(network ->
            "a container of this node is still on the former network "
                + network.at("Name").text()
                + ", which is in its way; remove the container (see docker network inspect "
                + network.at("Name").text()
                + ")")
        .findFirst();
  }

  private static boolean isInTheWay(Tree former, Overlay wanted) {
    return NetworkNames.isInTheWay(former, wanted)
        || OverlayBridge.name(wanted).equals(former.at("Options").at(BRIDGE).text())
        || former.at("IPAM").at("Config").items().stream()
            .flatMap(config -> Cidr.read(config.at("Subnet").text()).stream())
            .anyMatch(wanted.subnets().getFirst().range()::overlaps);
  }

  private static boolean isAsWanted(Overlay overlay, Tree network) {
    return isPartOf(overlay, network)
        && network.at("IPAM").at("Config").items().stream()
            .anyMatch(config -> range(overlay).equals(config.at("IPRange").text()));
  }

  /**
   * Where the engine may choose addresses. The rest is the managers' to give: where plain
   * containers have no place, the engine's only choice is taken, so that it refuses them.
   */
  private static String range(Overlay overlay) {
    @Nullable Cidr plain = overlay.plain();
    return plain == null
        ? overlay.subnets().getFirst().gateway() + "/" + Integer.SIZE
        : plain.toString();
  }

  private void ensure(Overlay overlay, @Nullable Tree existing) throws RuntimeFailure {
    if (existing != null && isPartOf(overlay, existing)) {
      return;
    }
    if (overlay.subnets().size() != 1) {
      throw refused(
          overlay,
          "it has " + overlay.subnets().size() + " subnets, and the engine's bridges have one each",
          "make it anew with one subnet");
    }
    Optional<String> problem = HostSubnets.now().problem(overlay.subnets().getFirst().range());
    if (problem.isPresent()) {
      throw refused(overlay, problem.get(), "make it anew with another subnet");
    }
    try {
      make(overlay);
    } catch (RuntimeFailure.Refused e) {
      // The engine's ids say nothing to a user, and differ with each attempt.
      String why = ENGINE_ID.matcher(e.text()).replaceAll("");
      throw refused(overlay, why, wayOut(overlay, why));
    }
  }

  private void make(Overlay overlay) throws RuntimeFailure {
    String name = NetworkNames.choose(engine, overlay);
    engine.run(EngineRequest.post("/networks/create").withBody(request(name, overlay)));
    names.made(overlay, name);
  }

  private static RuntimeFailure.Refused refused(Overlay overlay, String why, String wayOut) {
    return new RuntimeFailure.Refused(
        "network " + overlay.name() + " cannot be made on this node: " + why + "; " + wayOut);
  }

  private Mapping request(String name, Overlay overlay) {
    var subnet = overlay.subnets().getFirst();
    Mapping addresses =
        new RecordBuilder()
            .put("Subnet", Tree.of(subnet.range().toString()))
            .put("IPRange", Tree.of(range(overlay)))
            .put("Gateway", Tree.of(subnet.gateway().toString()))
            .build();
    var options =
        Map.of(
            BRIDGE,
            OverlayBridge.name(overlay),
            OverlayOptions.MTU,
            String.valueOf(mtu.applyAsInt(overlay)));
    var labels = Map.of(Labels.NODE, node.toString(), NETWORK, overlay.id().toString());
    return new RecordBuilder()
        .put("Name", Tree.of(name))
        .put("CheckDuplicate", Tree.of(true))
        .put("Driver", Tree.of("bridge"))
        .put("Internal", Tree.of(overlay.internal()))
        .put("IPAM.Config", Tree.of(List.of(addresses)))
        .put("Options", Tree.ofPairs(options))
        .put("Labels", Tree.ofPairs(labels))
        .build();
  }

  private static String wayOut(Overlay overlay, String refusal) {
    if (refusal.contains("overlap")) {
      return "remove the engine's network that has addresses of "
          + overlay.subnets().getFirst().range()
          + " (see docker network ls), or make "
          + overlay.name()
          + " anew with another subnet";
    }
    return "if the engine has another network with this name or with the bridge "
        + OverlayBridge.name(overlay)
        + ", remove that one (see docker network ls)";
  }

  /** Whether it has gone; one that is in use is looked at again the next time. */
  private boolean removeUnused(Tree network) throws RuntimeFailure {
    try {
      // Somebody else may have removed it.
      engine.run(EngineRequest.delete("/networks/" + network.at("Id").text()), HTTP_NOT_FOUND);
      return true;
    } catch (RuntimeFailure.Refused e) {
      LOG.debug("network {} stays for now: {}", network.at("Name").text(), e.text());
      return false;
    }
  }

  @Override
  public void close() {
    plain.close();
  }
}
