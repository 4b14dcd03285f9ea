/** Tests of the dashboard's HTTPS port. */
@NullMarked
package dev.skep.server.gateway;

import org.jspecify.annotations.NullMarked;
