/**
 * Converts between the model and Docker Swarm's JSON format, as defined by Docker Engine API 1.44
 * and later. This is the format that {@code docker service inspect} prints and {@code
 * services/create} accepts.
 *
 * <p>Each JSON key is declared once, next to the model component that it maps to, and the same line
 * of code both reads and writes it (see {@link dev.skep.api.wire.docker.FieldCodec}). Written
 * output therefore always reads back as the same service, and the round-trip test detects any
 * component that has no key.
 *
 * <p>Settings that Swarm does not support are written with the model's names, under keys that Swarm
 * clients ignore: {@code Engine} in a container spec, {@code Isolation} in a task template, and
 * {@code DependsOn} in a service spec. Such clients omit these keys when they send a service back,
 * so an update is merged with the existing spec.
 *
 * <p>Clients before API 1.44 do not know {@code Healthcheck.StartInterval}, and clients before 1.46
 * do not know {@code OomScoreAdj} or {@code TmpfsOptions.Options}. Like the Docker Engine, skep
 * includes these fields in responses for all versions.
 */
@NullMarked
package dev.skep.api.wire.docker;

import org.jspecify.annotations.NullMarked;
