package dev.skep.server.cluster.membership;

import dev.skep.server.audit.AuditLog;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.tunnel.TunnelTarget;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;

/**
 * The settings and dependencies of the node lifecycle.
 *
 * @param vertx the Vert.x instance for servers and clients
 * @param data the data directory, which must exist and be used only by this process
 * @param listen the default address on which a manager serves other nodes
 * @param raftListen the listen address for Raft replication
 * @param host information about the local host
 * @param agents the factory for the agent
 * @param tunnelTarget the local endpoints that managers can reach through tunnels
 * @param tasks the factory for a manager's background tasks
 * @param api the handler that serves the API to other managers, and authenticates users
 * @param dashboards the factory for a manager's dashboard listener
 * @param rejections logs rejected connections on all ports
 * @param auditLog records changes and rejected requests
 * @param metrics the metrics registry for all components
 * @param clock the host's clock
 * @param random the source of randomness for keys, IDs and jitter
 */
public record NodeEnvironment(
    Vertx vertx,
    Path data,
    HostPort listen,
    HostPort raftListen,
    LocalHost host,
    NodeAgent.Factory agents,
    TunnelTarget tunnelTarget,
    BackgroundTasks.Factory tasks,
    Handler<HttpServerRequest> api,
    DashboardService.Factory dashboards,
    RejectionLogger rejections,
    AuditLog auditLog,
    PrometheusRegistry metrics,
    InstantSource clock,
    SecureRandom random) {}
