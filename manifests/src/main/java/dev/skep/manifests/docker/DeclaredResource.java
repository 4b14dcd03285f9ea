package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.tree.Fields;
import java.util.Optional;

/**
 * A network, secret or config that a stack requires.
 *
 * @param name the resource's name in the cluster
 * @param definition the declaration in the file; empty for the implicit default network
 * @param request the request that creates the resource, or empty if the resource is external
 */
public record DeclaredResource(String name, Fields definition, Optional<Mapping> request) {}
