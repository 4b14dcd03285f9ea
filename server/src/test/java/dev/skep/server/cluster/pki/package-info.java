@NullMarked
package dev.skep.server.cluster.pki;

import org.jspecify.annotations.NullMarked;
