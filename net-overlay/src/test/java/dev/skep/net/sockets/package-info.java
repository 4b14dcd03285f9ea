@NullMarked
package dev.skep.net.sockets;

import org.jspecify.annotations.NullMarked;
