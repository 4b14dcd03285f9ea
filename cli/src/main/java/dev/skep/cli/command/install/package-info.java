/**
 * Installs, upgrades and uninstalls skep on hosts over SSH.
 *
 * <p>Each command collects {@code HostFacts}, checks them with pure functions, and reports all
 * problems before it changes anything. No progress is stored. A repeated command derives the
 * remaining steps from the hosts and the cluster state. The steps on a host are shell functions in
 * the resources {@code install.sh} and {@code remote.sh}.
 */
@NullMarked
package dev.skep.cli.command.install;

import org.jspecify.annotations.NullMarked;
