package dev.skep.api.validation.rules;

import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import java.util.List;

/**
 * Validates the templates of a service. The other rules never see a template: they check the values
 * of an example task at admission, and the real values on the node.
 */
public final class TemplateRules {
  /**
   * Maximum number of characters that the placeholders of one container insert. A label can be
   * inserted many times, so the limit on the size of a spec does not bound the result.
   */
  static final int MAX_INSERTED_CHARACTERS = 256 * 1024;

  private final ServiceSpec spec;
  private final PlaceholderContext example;
  private final Violations violations;
  private boolean valid = true;
  private long inserted;

  private TemplateRules(ServiceSpec spec, Violations violations) {
    this.spec = spec;
    this.example = PlaceholderContext.example(spec);
    this.violations = violations;
  }

  /** Returns the violations of a task whose placeholders a node has expanded. */
  public static List<Violation> checkExpanded(TaskSpec task) {
    Violations violations = new Violations();
    new ContainerRules(task.container(), violations).check();
    new EngineRules(task, violations).check();
    return violations.toList();
  }

  /**
   * Checks the placeholders of a service, and returns an example task in which they are expanded.
   * If they cannot be expanded, the task has no hostname and no mounts.
   */
  static TaskSpec expand(ServiceSpec spec, Violations violations) {
    return spec.task().withContainer(new TemplateRules(spec, violations).expand());
  }

  private ContainerSpec expand() {
    ContainerSpec container = spec.task().container();
    for (String variable : container.env()) {
      String[] parts = variable.split("=", 2);
      check("env[" + parts[0] + "]", parts.length == 1 ? "" : parts[1]);
    }
    check("hostname", container.hostname());
    for (int i = 0; i < container.mounts().size(); i++) {
      Mount mount = container.mounts().get(i);
      String path = "mounts[" + i + "].";
      check(path + "source", mount.source());
      check(path + "target", mount.target());
      mount
          .volumeLabels()
          .forEach((name, value) -> check(path + "volumeLabels[" + name + "]", value));
      mount
          .volumeOptions()
          .forEach((name, value) -> check(path + "volumeOptions[" + name + "]", value));
    }
    return valid
        ? Placeholder.mapTemplates(container, text -> example.expand(text).orElseThrow())
        : container.withHostname("").withMounts(List.of());
  }

  private void check(String path, String text) {
    Placeholder.validate(text, spec.labels()::containsKey).ifPresent(error -> report(path, error));
    inserted += example.insertedLength(text);
    if (valid && inserted > MAX_INSERTED_CHARACTERS) {
      report(
          path,
          "the placeholders of the service expand to more than %d characters; use a config for large values"
              .formatted(MAX_INSERTED_CHARACTERS));
    }
  }

  private void report(String path, String error) {
    valid = false;
    violations.add("task.container." + path, Rule.ENGINE, error, "");
  }
}
