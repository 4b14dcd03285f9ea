/** Commands that manage services and list their tasks. */
@NullMarked
package dev.skep.cli.command.service;

import org.jspecify.annotations.NullMarked;
