package dev.skep.cli.text;

import dev.skep.api.wire.docker.ClusterResponse;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.HostView;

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
