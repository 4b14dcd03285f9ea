package dev.skep.cli.command.image;

import java.util.List;

/**
 * The input of one {@code docker build} command.
 *
 * @param architecture the CPU architecture that the image must have, such as {@code amd64}
 * @param arguments the options and the context
 * @param input the inline Dockerfile, or an empty string if there is none
 */
record BuildPlan(String architecture, List<String> arguments, String input) {}
