package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Page;
import dev.skep.server.e2e.chaos.Event.Revision;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A task serves the project files of its revision, and that revision is one that the test submitted
 * for its stack. The files are never missing, or mixed with those of another revision.
 */
final class ProjectFilesCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Revision> revisions = history.all(Revision.class);
    Map<String, Violation> byResponse = new LinkedHashMap<>();
    for (Page page : history.all(Page.class)) {
      if (revisions.stream().noneMatch(revision -> explains(revision, page))) {
        byResponse.putIfAbsent(
            page.route() + " " + page.body(),
            new Violation(
                page.start(),
                "%s through %s returned '%s', which is not the content of one of its revisions"
                    .formatted(page.route(), page.node(), page.body())));
      }
    }
    return List.copyOf(byResponse.values());
  }

  private static boolean explains(Revision revision, Page page) {
    return revision.route().equals(page.route())
        && revision.start().isBefore(page.end())
        && page.body().equals("task %1$d, file %1$d, directory %1$d".formatted(revision.version()));
  }
}
