package dev.skep.manifests.tree;

import dev.skep.api.wire.json.Tree;
import java.util.List;

/** The keys of a route that more than one stage of the reader needs. */
public final class RouteKeys {
  /** The keys whose value is the key of a top-level secret. */
  public static final List<String> SECRETS = List.of("basic_auth", "tls_certificate", "tls_key");

  private RouteKeys() {}

  /** Returns the routes of a service in long syntax. */
  public static List<Tree> routes(Tree service) {
    return service.at("x-skep").at("routes").items();
  }
}
