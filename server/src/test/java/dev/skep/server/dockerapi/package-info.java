@NullMarked
package dev.skep.server.dockerapi;

import org.jspecify.annotations.NullMarked;
