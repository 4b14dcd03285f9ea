package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Deployment;
import java.util.List;

/** A broken version is never reported as working, or chosen for a rollback. */
final class DeploymentCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(Deployment.class).stream()
        .filter(deployment -> deployment.broken() && deployment.endorsed())
        .map(deployment ->
            new Violation(
                deployment.start(),
                "'%s' succeeded with a broken version".formatted(deployment.command())))
        .toList();
  }
}
