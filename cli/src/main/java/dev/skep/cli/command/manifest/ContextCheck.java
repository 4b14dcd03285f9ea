package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.kinds.ManifestFile;
import java.util.Optional;

/**
 * Enforces {@code x-context}, which protects users who forget that another context is selected. A
 * file never selects a cluster itself, because it may come from an untrusted source.
 */
public final class ContextCheck {
  private ContextCheck() {}

  /**
   * Checks the files of a command that uses the current context.
   *
   * @throws CliException if a file declares another context
   */
  public static void check(ClientCommand command, ManifestFiles manifest) {
    Invocation invocation = command.invocation();
    for (ManifestFile file : manifest.collect(invocation)) {
      // The substring check avoids parsing most files twice.
      Optional<String> declared =
          file.text().contains("x-context")
              ? ManifestReader.findContext(
                  file.source(), manifest.variablesOf(invocation, file.name()))
              : Optional.empty();
      Optional<String> current = declared.flatMap(_ -> command.implicitContext());
      if (current.isPresent() && !current.equals(declared)) {
        throw CliException.failed(
            ("%s sets x-context to '%s', but the current context is '%s'; select the cluster with"
                    + " --context")
                .formatted(file.name(), declared.orElseThrow(), current.get()));
      }
    }
  }
}
