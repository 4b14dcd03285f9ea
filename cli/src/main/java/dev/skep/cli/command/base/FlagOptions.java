package dev.skep.cli.command.base;

import dev.skep.manifests.flags.ServiceFlag;
import dev.skep.manifests.flags.ServiceFlag.Arity;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import dev.skep.manifests.flags.ServiceFlags;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Exposes the service flags as picocli options. */
public final class FlagOptions {
  private final Map<ServiceFlag, OptionSpec> options = new LinkedHashMap<>();

  /**
   * Creates the options for a service command.
   *
   * @param command the command, either create or update
   */
  public FlagOptions(Scope command) {
    ServiceFlags.of(command).forEach(flag -> options.put(flag, option(flag)));
  }

  public void addTo(CommandSpec command) {
    options.values().forEach(command::addOption);
  }

  private static OptionSpec option(ServiceFlag flag) {
    OptionSpec.Builder option =
        flag.shorthand().isEmpty()
            ? OptionSpec.builder(flag.longName())
            : OptionSpec.builder("-" + flag.shorthand(), flag.longName());
    option.description(flag.description());
    return flag.arity() == Arity.SWITCH
        ? option
            .type(Boolean.class)
            .arity("0..1")
            .fallbackValue("true")
            .paramLabel("true|false")
            .build()
        : option
            .type(List.class)
            .auxiliaryTypes(String.class)
            .arity("1")
            .paramLabel(flag.placeholder())
            .build();
  }

  /** Returns the flags that were set, keyed by name, with their values in command-line order. */
  public Map<String, List<String>> specifiedFlags() {
    Map<String, List<String>> specifiedFlags = new LinkedHashMap<>();
    options.forEach((flag, option) -> {
      @Nullable Object value = option.getValue();
      if (value instanceof Boolean enabled) {
        specifiedFlags.put(flag.name(), List.of(enabled.toString()));
      } else if (value instanceof List<?> values && !values.isEmpty()) {
        specifiedFlags.put(flag.name(), values.stream().map(String::valueOf).toList());
      }
    });
    return specifiedFlags;
  }
}
