/** Tests of the dashboard's access control. */
@NullMarked
package dev.skep.cli.command.dashboard;

import org.jspecify.annotations.NullMarked;
