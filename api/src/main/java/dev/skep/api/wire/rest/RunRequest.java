package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Objects;

/**
 * A request to run a one-off task of a service. An empty command keeps that of the service.
 *
 * @param entrypoint replaces the entrypoint and discards the service's command; empty to keep both
 * @param process the settings of the main process; an empty command keeps that of the service
 */
public record RunRequest(List<String> entrypoint, ExecRequest process) {
  public RunRequest {
    entrypoint = Immutable.list(entrypoint);
    process =
        Objects.requireNonNullElse(
            process, new ExecRequest(List.of(), false, false, "", "", List.of()));
  }
}
