package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.ImageRun;
import dev.skep.server.e2e.chaos.Event.RepeatedPush;
import java.util.List;
import java.util.stream.Stream;

/** A failed push succeeds when it is repeated, and a confirmed image can always run. */
final class PushCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return Stream.concat(
            history.all(RepeatedPush.class).stream()
                .filter(push -> !push.confirmed())
                .map(push ->
                    new Violation(
                        push.start(),
                        "the repeated push of %s failed: %s"
                            .formatted(push.image(), push.detail()))),
            history.all(ImageRun.class).stream()
                .filter(run -> !run.ran())
                .map(run ->
                    new Violation(
                        run.start(),
                        "%s does not run after a prune and the loss of %s:\n%s"
                            .formatted(run.image(), run.lostNode(), run.detail()))))
        .toList();
  }
}
