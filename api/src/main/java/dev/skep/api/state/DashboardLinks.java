package dev.skep.api.state;

import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Builds the links that messages to other systems contain. */
public final class DashboardLinks {
  private DashboardLinks() {}

  /**
   * Returns the URL of an object's page or of the overview, or an empty string if the dashboard has
   * no address.
   */
  public static String of(ClusterState state, Optional<? extends Resource> object) {
    DashboardSpec dashboard = state.settings().effectiveDashboard();
    String page =
        object
            .map(it ->
                switch (it.kind()) {
                  case NODE -> "node/" + it.id();
                  case SERVICE, VOLUME, BACKUP, GITSOURCE ->
                      it.kind().displayName()
                          + "/"
                          + URLEncoder.encode(it.meta().name(), StandardCharsets.UTF_8);
                  default -> "";
                })
            .orElse("");
    return dashboard.hosts().stream()
        .findFirst()
        .or(() ->
            state
                .leader()
                .flatMap(state::node)
                .map(Node::manager)
                .map(it -> it.apiAddress().substring(0, it.apiAddress().lastIndexOf(':'))))
        .filter(_ -> dashboard.enabled())
        .map(host -> "https://" + host + ":" + dashboard.port() + "/#/" + page)
        .orElse("");
  }
}
