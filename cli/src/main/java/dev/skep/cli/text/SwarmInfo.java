package dev.skep.cli.text;

import dev.skep.api.http.DaemonInfo;
import dev.skep.api.http.HostView;
import dev.skep.api.swarm.ClusterResponse;
import dev.skep.api.tree.JsonObjectBuilder;
import dev.skep.api.tree.Tree;

/**
 * Converts the status of a node to the JSON format of {@code docker info}, limited to the fields
 * that apply to skep.
 */
public final class SwarmInfo {
  private SwarmInfo() {}

  /** Converts the daemon's info response. */
  public static Tree of(DaemonInfo info) {
    HostView host = info.host();
    return new JsonObjectBuilder()
        .put("Name", Tree.of(host.hostname()))
        .put("ServerVersion", Tree.of(info.version()))
        .put("OSType", Tree.of(host.os()))
        .put("Architecture", Tree.of(host.architecture()))
        .put("NCPU", Tree.number(DockerFormat.cpus(host.nanoCpus())))
        .put("MemTotal", Tree.of(host.memoryBytes()))
        .put("Swarm", ClusterResponse.membership(info))
        .build();
  }
}
