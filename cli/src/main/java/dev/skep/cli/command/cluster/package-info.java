/** Commands that manage the cluster and its nodes, networks, configs and secrets. */
@NullMarked
package dev.skep.cli.command.cluster;

import org.jspecify.annotations.NullMarked;
