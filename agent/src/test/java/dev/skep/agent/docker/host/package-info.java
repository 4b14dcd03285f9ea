@NullMarked
package dev.skep.agent.docker.host;

import org.jspecify.annotations.NullMarked;
