package dev.skep.cli.command.base;

import picocli.CommandLine.Option;

/** The option that lets one action override disruption budgets. */
public final class IgnoreBudgetOption {
  @Option(
      names = "--ignore-budget",
      description = "Stop tasks even if that exceeds their disruption budget")
  private boolean ignoreBudget;

  /** Returns whether the option is set. */
  public boolean isSet() {
    return ignoreBudget;
  }

  /** Returns an API path with the query parameter for this option, if the option is set. */
  public String addTo(String path) {
    return ignoreBudget ? path + (path.contains("?") ? "&" : "?") + "ignoreBudget=true" : path;
  }
}
