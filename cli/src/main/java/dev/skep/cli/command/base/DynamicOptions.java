package dev.skep.cli.command.base;

import picocli.CommandLine;

/**
 * A command that adds options programmatically, in addition to those declared as annotated fields.
 */
public interface DynamicOptions {
  /** Builds the command line with all options. */
  CommandLine commandLine();
}
