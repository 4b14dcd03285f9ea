package dev.skep.server.ops;

import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import java.util.Optional;

/**
 * The addresses at which this daemon reaches Docker Engines and other daemons.
 *
 * @param engines resolves the address of each node's engine
 * @param daemons resolves the address of each node's daemon API
 * @param localEngine the address of this host's engine, or empty if it has none
 */
public record NodeEndpoints(
    EngineAddressResolver engines,
    EngineAddressResolver daemons,
    Optional<EngineAddress> localEngine) {}
