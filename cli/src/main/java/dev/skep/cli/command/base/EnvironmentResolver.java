package dev.skep.cli.command.base;

import dev.skep.api.Bytes;
import dev.skep.manifests.values.EnvFile;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the environment variables of a service from flags, env files and the environment of the
 * CLI process.
 */
public final class EnvironmentResolver {
  private static final long MAX_FILE_BYTES = 1024 * 1024;

  private final Invocation invocation;

  public EnvironmentResolver(Invocation invocation) {
    this.invocation = invocation;
  }

  /**
   * Resolves variables. A name without a value takes its value from the local environment, if it is
   * set there.
   */
  public List<String> resolve(List<String> variables) {
    return variables.stream().map(this::resolveVariable).toList();
  }

  /**
   * Resolves variables from env files followed by those from flags, so that flags take precedence.
   */
  public List<String> resolve(List<String> files, List<String> variables) {
    List<String> all = new ArrayList<>();
    for (String file : files) {
      for (EnvFile.Line line : lines(file)) {
        all.add(
            line.value()
                .map(value -> line.name() + "=" + value)
                .orElseGet(() -> resolveVariable(line.name())));
      }
    }
    all.addAll(resolve(variables));
    return all;
  }

  private String resolveVariable(String text) {
    @Nullable String value = text.contains("=") ? null : invocation.environment().get(text);
    return value == null ? text : text + "=" + value;
  }

  private List<EnvFile.Line> lines(String file) {
    Path path = invocation.directory().resolve(file);
    try {
      if (Files.size(path) > MAX_FILE_BYTES) {
        throw CliException.usage("--env-file: " + file + " is larger than 1 MiB");
      }
      return EnvFile.parse(EnvFile.text(Bytes.of(Files.readAllBytes(path)))).lines();
    } catch (IOException e) {
      throw CliException.usage("--env-file: cannot read " + file + ": " + e.getMessage());
    } catch (InvalidValueException e) {
      throw CliException.usage("--env-file: " + file + ": " + e.problem());
    }
  }
}
