package dev.skep.server.dockerapi;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.SwarmSyntax;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles the forms of a service spec that the model does not distinguish. Clients such as Ansible
 * compare a response with their request, so they must get back the form that they sent.
 */
final class SwarmSyntaxCodec {
  private static final String TASK = "TaskTemplate";
  private static final String NETWORKS = "Networks";
  private static final String RESTART = "RestartPolicy";

  private SwarmSyntaxCodec() {}

  /** Returns the optional forms that a request uses. */
  static List<SwarmSyntax> read(Mapping spec) {
    List<SwarmSyntax> forms = new ArrayList<>();
    if (spec.at(NETWORKS).isPresent()) {
      forms.add(SwarmSyntax.TOP_LEVEL_NETWORKS);
    }
    if (spec.at(TASK).at(RESTART).at("Window").text().equals("0")) {
      forms.add(SwarmSyntax.ZERO_RESTART_WINDOW);
    }
    return forms;
  }

  /** Replaces the networks of the task template with those at the top level, if there are any. */
  static Mapping useTopLevelNetworks(Mapping spec) {
    return spec.at(NETWORKS).isPresent()
        ? spec.with(TASK, spec.mappingOrEmpty(TASK).with(NETWORKS, spec.at(NETWORKS)))
        : spec;
  }

  /** Adds the optional forms of a spec to its JSON. */
  static Mapping write(ServiceSpec spec, Mapping json) {
    Mapping result = json;
    Mapping task = json.mappingOrEmpty(TASK);
    if (spec.swarmSyntax().contains(SwarmSyntax.ZERO_RESTART_WINDOW)
        && spec.task().restart().window().isZero()) {
      result =
          result.with(
              TASK, task.with(RESTART, task.mappingOrEmpty(RESTART).with("Window", Tree.of(0))));
    }
    // The task template keeps its copy, because current clients read only that one.
    return spec.swarmSyntax().contains(SwarmSyntax.TOP_LEVEL_NETWORKS)
            && task.at(NETWORKS).isPresent()
        ? result.with(NETWORKS, task.at(NETWORKS))
        : result;
  }
}
