/** Tests the certificate task. */
@NullMarked
package dev.skep.server.leader.certificate;

import org.jspecify.annotations.NullMarked;
