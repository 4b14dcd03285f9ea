package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.server.rest.ApiRoute.Command;
import java.util.List;

/** API routes that test the network between nodes. */
final class NetworkCheckRoutes {
  private NetworkCheckRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(GET, "/network-check", context -> context.ops().networkCheck().ofCluster()),
        new Command(
            GET, "/node/network-probe", context -> context.ops().networkCheck().ofLocalNode()));
  }
}
