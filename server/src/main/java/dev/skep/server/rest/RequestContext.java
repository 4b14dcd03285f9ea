package dev.skep.server.rest;

import dev.skep.admission.decision.Consent;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteHealth;
import dev.skep.server.engineproxy.BrowserTerminal;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.view.Redaction;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.UnsupportedCharsetException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An API request, together with the dependencies that a route needs to handle it.
 *
 * @param ops the operations, which run on behalf of the client
 */
record RequestContext(
    RoutingContext routing,
    Operations ops,
    WatchEventCache watchEvents,
    EngineProxy proxy,
    BrowserTerminal terminals) {

  /** Returns read access to the cluster. Fails if this node is not an active manager. */
  ClusterReader reader() {
    return ops.reads().open();
  }

  /** Returns the filter for the values that the client may not see. */
  Redaction redaction() {
    return reader().redaction();
  }

  /** Returns the current health conditions of a state. */
  ClusterHealth health(ClusterState state) {
    return ops.status().conditions(state);
  }

  /** Returns the current conditions of a state's routes. */
  RouteHealth routeHealth(ClusterState state) {
    return ops.routes().conditions(health(state));
  }

  /** Returns the object name or ID from the request path. */
  String ref() {
    return pathParam("ref");
  }

  /** Returns the name of the stack or apply set from the request path. */
  String name() {
    return pathParam("name");
  }

  /** Returns the name of the volume in the request path, which can have a service and a mount. */
  String volume() {
    return ops.volumes().resolve(name());
  }

  /** Returns the value of a path parameter. */
  String pathParam(String name) {
    return routing.pathParam(name);
  }

  /** Returns this node's ID. */
  Optional<Id> self() {
    return ops.swarm().status().node();
  }

  /** Returns the manager alarms known to this node. */
  List<ManagerAlarm> alarms() {
    return ops.swarm().status().alarms();
  }

  /** Returns the value of a query parameter, or empty if it is missing or has no value. */
  Optional<String> queryParam(String name) {
    @Nullable String value = routing.request().getParam(name);
    return Optional.ofNullable(value).filter(text -> !text.isEmpty());
  }

  /**
   * Returns the commit revision in the {@code change} query parameter, or empty if the parameter is
   * missing.
   */
  OptionalLong changeRevision() {
    Optional<String> text = queryParam("change");
    try {
      return text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text.get()));
    } catch (NumberFormatException e) {
      throw ApiException.invalid(
          "invalid change '" + text.get() + "': must be the revision number of a commit");
    }
  }

  /**
   * Returns a function that reports the outcome, for a given service, of the commit specified by
   * the {@code change} query parameter. The function returns empty if the parameter is missing.
   */
  Function<Service, Optional<ChangeOutcome>> changeOutcome() {
    OptionalLong commit = changeRevision();
    boolean scaling = isSet("scaling");
    return service ->
        commit.isEmpty()
            ? Optional.empty()
            : Optional.of(
                scaling
                    ? ChangeOutcome.ofScaling(service, commit.getAsLong())
                    : ChangeOutcome.of(service, commit.getAsLong()));
  }

  /** Returns whether a boolean query parameter is true. */
  boolean isSet(String name) {
    return queryParam(name).map(Boolean::parseBoolean).orElse(false);
  }

  /** Returns whether the client confirms a change that would otherwise be rejected as harmful. */
  boolean force() {
    return isSet("force");
  }

  /** Returns the harmful consequences that the client accepts, including abandoned volumes. */
  Consent consent() {
    return new Consent(
        force(),
        Set.copyOf(
            routing.queryParam("abandonVolume").stream().map(ops.volumes()::resolve).toList()));
  }

  /** Returns whether the client lets the requested action ignore disruption budgets. */
  boolean ignoreBudget() {
    return isSet("ignoreBudget");
  }

  /** Decodes the JSON request body into a record. */
  <T extends Record> T body(Class<T> type) {
    return parseBody(json -> ApiCodec.decodeRequest(json, type));
  }

  /**
   * Applies a parser to the request body. A missing body counts as an empty object.
   *
   * @param parser throws {@link IllegalArgumentException} for an invalid body
   */
  <T> T parseBody(Function<String, T> parser) {
    try {
      @Nullable String text = routing.body().asString();
      return parser.apply(text == null || text.isBlank() ? "{}" : text);
    } catch (UnsupportedCharsetException | IllegalCharsetNameException e) {
      throw ApiException.invalid("the Content-Type header has an unknown charset; use UTF-8");
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(
          "request body does not match the schema in skep.yaml: " + e.getMessage());
    }
  }
}
