/** Tests the certificate worker. */
@NullMarked
package dev.skep.server.leader.certificate;

import org.jspecify.annotations.NullMarked;
