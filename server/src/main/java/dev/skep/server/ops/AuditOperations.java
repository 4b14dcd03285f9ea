package dev.skep.server.ops;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.server.audit.AuditQuery;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.ops.access.AuditNotes;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.containers.TaskContainer;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the audit record of a request, and reads the audit logs of nodes. */
public final class AuditOperations {
  /** Timeout for one node's records. A query that matches few records reads all of its files. */
  private static final Duration TIMEOUT = Duration.ofSeconds(14);

  /** Matches the kind and the reference of the object in a path of either API. */
  private static final Pattern OBJECT_PATH =
      Pattern.compile("/(service|task|node|network|secret|config)s/(\\w+)");

  private final Authorizer authorizer;
  private final NodeApiClient daemons;

  AuditOperations(Authorizer authorizer, NodeApiClient daemons) {
    this.authorizer = authorizer;
    this.daemons = daemons;
  }

  /**
   * Records the principal's request, with the details that the other operations have noted.
   *
   * @param request the method and path, without secrets
   * @param outcome sets the record's outcome
   */
  public void record(String request, UnaryOperator<AuditRecord> outcome) {
    Principal principal = authorizer.principal();
    AuditNotes notes = authorizer.notes();
    AuditRecord record =
        outcome.apply(AuditRecord.of(principal.name(), principal.address(), request));
    if (record.outcome().equals(AuditRecord.SUCCEEDED) && notes.isRelayed()) {
      record = record.withOutcome(AuditRecord.RELAYED);
    } else if (record.isRejection() && notes.hasChanges()) {
      // Rejections are rate-limited and retained only briefly, so they must not hide a change.
      record = record.withOutcome(AuditRecord.PARTIAL);
    }
    String target = record.isRejection() ? targetOf(request) : "";
    authorizer.record(
        record.withDetails(
            notes.text().contains(target)
                ? notes.text()
                : target + (notes.text().isEmpty() ? "" : ": " + notes.text())));
  }

  /** Notes why the principal's role does not allow the request. */
  public void noteDenial(String reason) {
    authorizer.notes().add(reason);
  }

  /** Returns the name of the object whose ID is in a request's path, or empty if there is none. */
  private String targetOf(String request) {
    Matcher path = OBJECT_PATH.matcher(request);
    Optional<Id> id = path.find() ? Id.tryParse(path.group(2)) : Optional.empty();
    if (id.isEmpty()) {
      return "";
    }
    try {
      ClusterState state = authorizer.cluster(Permission.CLUSTER_READ).store().state();
      Kind kind = Kind.valueOf(path.group(1).toUpperCase(Locale.ROOT));
      return (kind == Kind.TASK
              ? state.task(id.get()).map(task -> TaskContainer.nameOf(state, task))
              : state.resource(kind, id.get()).map(object -> object.meta().name()))
          .orElse("");
    } catch (OperationException | LifecycleException | StoreException e) {
      return ""; // The state is not available, and the record still has the ID.
    }
  }

  /** Returns the records of this node. */
  public CompletionStage<AuditRecord.Page> ofLocalNode(AuditQuery query) {
    return authorizer
        .node(Permission.AUDIT_READ)
        .auditLog()
        .read(query)
        .thenApply(records -> new AuditRecord.Page(records, List.of()));
  }

  /**
   * Returns the merged records of all managers, or of one node. It needs no quorum: a node that
   * cannot be reached results in a warning.
   *
   * @param node the ID or name of a manager or worker, or empty for all managers
   */
  public CompletionStage<AuditRecord.Page> ofCluster(AuditQuery query, Optional<String> node) {
    ClusterState state = authorizer.cluster(Permission.AUDIT_READ).store().state();
    List<Node> nodes =
        node.map(ref -> List.of(ObjectLookup.node(state, ref)))
            .orElseGet(() -> state.nodes().filter(each -> each.manager() != null).toList());
    List<CompletableFuture<AuditRecord.Page>> pages =
        nodes.stream().map(each -> fetch(each, query).toCompletableFuture()).toList();
    return CompletableFuture.allOf(pages.toArray(CompletableFuture[]::new))
        .thenApplyAsync(_ ->
            new AuditRecord.Page(
                query.select(pages.stream().flatMap(page -> page.join().records().stream())),
                pages.stream().flatMap(page -> page.join().warnings().stream()).toList()));
  }

  private CompletionStage<AuditRecord.Page> fetch(Node node, AuditQuery query) {
    String name = node.meta().name();
    boolean isLocal =
        authorizer.node(Permission.AUDIT_READ).info().node().equals(Optional.of(node.id()));
    CompletionStage<AuditRecord.Page> page =
        isLocal
            ? ofLocalNode(query)
            : daemons.get(
                node.id(),
                new NodeApiClient.Query<>(
                    query.toUri("/node/audit"), AuditRecord.Page.class, "audit log", TIMEOUT));
    return page.thenApplyAsync(reply ->
            new AuditRecord.Page(
                reply.records().stream().map(record -> record.withNode(name)).toList(), List.of()))
        .exceptionally(failure ->
            new AuditRecord.Page(
                List.of(),
                List.of(
                    "the records of %s are missing: %s"
                        .formatted(name, Futures.unwrap(failure).getMessage()))));
  }
}
