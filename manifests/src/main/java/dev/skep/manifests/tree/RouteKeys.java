package dev.skep.manifests.tree;

import dev.skep.api.wire.json.Tree;
import java.util.List;

/** The keys of a route that more than one stage of the reader needs. */
public final class RouteKeys {
  private RouteKeys() {}

  /** Returns the keys whose value is the key of a top-level {@code secret} or {@code config}. */
  public static List<String> referringTo(String kind) {
    return kind.equals("secret")
        ? List.of("basic_auth", "tls_certificate", "tls_key")
        : List.of("maintenance_page");
  }

  /** Returns the routes of a service in long syntax. */
  public static List<Tree> routes(Tree service) {
    return service.at("x-skep").at("routes").items();
  }
}
