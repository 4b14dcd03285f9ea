package dev.skep.cli.command.list;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.IdentityProviderView;
import dev.skep.api.wire.rest.IngressView;
import dev.skep.api.wire.rest.JobView;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.NotificationView;
import dev.skep.api.wire.rest.OutdatedImageView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.PolicyView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.text.BackupFormatter;
import dev.skep.cli.text.ContextRow;
import dev.skep.cli.text.FloatingAddressFormatter;
import dev.skep.cli.text.GitSourceFormatter;
import dev.skep.cli.text.HistoryTable;
import dev.skep.cli.text.IngressFormatter;
import dev.skep.cli.text.JobTables;
import dev.skep.cli.text.ListFields;
import dev.skep.cli.text.NodeTable;
import dev.skep.cli.text.ObjectTables;
import dev.skep.cli.text.RouteFormatter;
import dev.skep.cli.text.ServiceTable;
import dev.skep.cli.text.StackTable;
import dev.skep.cli.text.TaskTable;
import dev.skep.cli.text.TextTable;
import dev.skep.cli.text.VolumeTable;
import dev.skep.manifests.yaml.YamlWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Describes how to list the objects of one kind.
 *
 * @param <T> the API view of an object
 * @param kind the singular name of the kind, for example {@code node}
 * @param type the class of {@code T}
 * @param sorted sorts objects into display order
 * @param table builds the table
 * @param fields extracts the fields that format templates can use
 * @param name extracts the name printed by {@code -o name}
 * @param id extracts the ID printed by {@code --quiet}
 */
public record Listing<T extends Record>(
    String kind,
    Class<T> type,
    UnaryOperator<List<T>> sorted,
    TableBuilder<T> table,
    FieldExtractor<T> fields,
    Function<T, String> name,
    Function<T, String> id) {

  public static final Listing<NodeView> NODES =
      new Listing<>(
          "node",
          NodeView.class,
          NodeTable::sorted,
          (nodes, wide, now) -> NodeTable.of(nodes, wide),
          (node, noTrunc, now) -> ListFields.of(node),
          NodeView::hostname,
          NodeView::id);

  public static final Listing<ServiceView> SERVICES =
      new Listing<>(
          "service",
          ServiceView.class,
          ServiceTable::sorted,
          (services, wide, now) -> ServiceTable.of(services, wide),
          (service, noTrunc, now) -> ListFields.of(service),
          ServiceView::name,
          ServiceView::id);

  public static final Listing<TaskView> TASKS =
      new Listing<>(
          "task",
          TaskView.class,
          TaskTable::sorted,
          (tasks, wide, now) -> TaskTable.of(tasks, now, wide),
          (task, noTrunc, now) -> ListFields.of(task, now, noTrunc),
          TaskView::id,
          TaskView::id);

  public static final Listing<StackView> STACKS =
      new Listing<>(
          "stack",
          StackView.class,
          StackTable::sorted,
          (stacks, wide, now) -> StackTable.of(stacks, wide, now),
          (stack, noTrunc, now) -> ListFields.of(stack),
          StackView::name,
          StackView::name);

  public static final Listing<StackView.Removed> REMOVED_STACKS =
      ofTable(
          "stack",
          StackView.Removed.class,
          (stacks, wide, now) -> StackTable.ofRemoved(stacks, now),
          StackView.Removed::name,
          StackView.Removed::name);
  public static final Listing<StackView.Revision> REVISIONS =
      ofTable(
          "revision",
          StackView.Revision.class,
          (revisions, wide, now) -> HistoryTable.of(revisions, now, wide),
          revision -> String.valueOf(revision.number()),
          revision -> String.valueOf(revision.number()));

  public static final Listing<NetworkView> NETWORKS =
      ofFields(
          "network",
          NetworkView.class,
          (network, noTrunc, now) -> ListFields.of(network, noTrunc),
          NetworkView::name,
          NetworkView::id,
          List.of("ID", "Name", "Driver", "Scope"));

  public static final Listing<PayloadView> SECRETS =
      payloads("secret", List.of("ID", "Name", "Driver", "CreatedAt", "UpdatedAt"));

  public static final Listing<PayloadView> CONFIGS =
      payloads("config", List.of("ID", "Name", "CreatedAt", "UpdatedAt"));

  public static final Listing<PolicyView> POLICIES =
      ofTable(
          "policy",
          PolicyView.class,
          (policies, wide, now) -> ObjectTables.policies(policies),
          PolicyView::name,
          PolicyView::id);

  public static final Listing<IdentityProviderView> IDENTITY_PROVIDERS =
      ofTable(
          "identityprovider",
          IdentityProviderView.class,
          (providers, wide, now) -> ObjectTables.identityProviders(providers),
          IdentityProviderView::name,
          IdentityProviderView::name);

  public static final Listing<NotificationView> NOTIFICATIONS =
      ofTable(
          "notification",
          NotificationView.class,
          (notifications, wide, now) -> ObjectTables.notifications(notifications),
          NotificationView::name,
          NotificationView::id);

  public static final Listing<GitSourceView> GIT_SOURCES =
      ofTable(
          "gitsource",
          GitSourceView.class,
          GitSourceFormatter::table,
          GitSourceView::name,
          GitSourceView::name);

  public static final Listing<BackupView> BACKUPS =
      ofTable(
          "backup", BackupView.class, BackupFormatter::table, BackupView::name, BackupView::name);

  public static final Listing<BackupSnapshotView> SNAPSHOTS =
      ofTable(
          "snapshot",
          BackupSnapshotView.class,
          (snapshots, wide, now) -> BackupFormatter.snapshots(snapshots),
          BackupSnapshotView::id,
          BackupSnapshotView::id);

  public static final Listing<RouteView> ROUTES =
      ofTable("route", RouteView.class, RouteFormatter::table, RouteView::name, RouteView::name);

  public static final Listing<IngressView> INGRESS =
      ofTable(
          "ingress",
          IngressView.class,
          (ingresses, wide, now) -> IngressFormatter.table(ingresses),
          IngressView::name,
          IngressView::name);

  public static final Listing<FloatingAddressView> FLOATING_ADDRESSES =
      ofTable(
          "floatingaddress",
          FloatingAddressView.class,
          (addresses, wide, now) -> FloatingAddressFormatter.table(addresses),
          FloatingAddressView::name,
          FloatingAddressView::name);

  public static final Listing<DecryptionKeyView> DECRYPTION_KEYS =
      ofTable(
          "decryption-key",
          DecryptionKeyView.class,
          (keys, wide, now) -> GitSourceFormatter.keys(keys, now),
          DecryptionKeyView::name,
          DecryptionKeyView::name);

  public static final Listing<RegistryView> REGISTRIES =
      ofTable(
          "registry",
          RegistryView.class,
          (logins, wide, now) -> ObjectTables.logins(logins, now),
          RegistryView::registry,
          RegistryView::registry);

  public static final Listing<StoredImageView> IMAGES =
      ofTable(
          "image",
          StoredImageView.class,
          ObjectTables::images,
          StoredImageView::name,
          StoredImageView::name);

  public static final Listing<OutdatedImageView> OUTDATED_IMAGES =
      ofTable(
          "outdated-image",
          OutdatedImageView.class,
          (images, wide, now) -> ObjectTables.outdatedImages(images),
          OutdatedImageView::service,
          OutdatedImageView::service);

  public static final Listing<TokenView> TOKENS =
      ofTable(
          "token",
          TokenView.class,
          (tokens, wide, now) -> ObjectTables.tokens(tokens, now),
          TokenView::name,
          TokenView::name);

  public static final Listing<VolumeView> VOLUMES =
      ofTable(
          "volume",
          VolumeView.class,
          (volumes, wide, now) -> VolumeTable.of(volumes, now),
          VolumeView::name,
          VolumeView::name);

  public static final Listing<ApplySetView> SETS =
      ofTable(
          "set",
          ApplySetView.class,
          (sets, wide, now) -> ObjectTables.sets(sets, now),
          ApplySetView::name,
          ApplySetView::name);

  public static final Listing<JobView> JOBS =
      ofTable(
          "job",
          JobView.class,
          (jobs, wide, now) -> JobTables.jobs(jobs, now),
          JobView::name,
          JobView::name);

  public static final Listing<JobView.RunView> JOB_RUNS =
      ofTable(
          "run",
          JobView.RunView.class,
          (runs, wide, now) -> JobTables.runs(runs, now),
          run -> String.valueOf(run.number()),
          run -> String.valueOf(run.number()));

  public static final Listing<ClusterView> CLUSTERS =
      ofTable(
          "cluster",
          ClusterView.class,
          (clusters, wide, now) -> ObjectTables.clusters(clusters),
          ClusterView::name,
          ClusterView::id);

  public static final Listing<ContextRow> CONTEXTS =
      ofTable(
          "context",
          ContextRow.class,
          (contexts, wide, now) -> ContextRow.table(contexts),
          ContextRow::name,
          ContextRow::name);

  /** The table has Docker's columns, and one more while a service uses an earlier version. */
  private static Listing<PayloadView> payloads(String kind, List<String> columns) {
    TableBuilder<PayloadView> table =
        (items, wide, now) -> {
          List<String> shown = new ArrayList<>(columns);
          if (wide) {
            shown.add("Services");
          }
          if (wide || items.stream().anyMatch(item -> !item.outdatedServices().isEmpty())) {
            shown.add("OutdatedServices");
          }
          return ListFields.table(
              kind, shown, items.stream().map(item -> ListFields.of(item, now)).toList());
        };
    return new Listing<>(
        kind,
        PayloadView.class,
        UnaryOperator.identity(),
        table,
        (payload, noTrunc, now) -> ListFields.of(payload, now),
        PayloadView::name,
        PayloadView::id);
  }

  /** Creates a listing whose template fields are those of the API. Rows keep the daemon's order. */
  private static <T extends Record> Listing<T> ofTable(
      String kind,
      Class<T> type,
      TableBuilder<T> table,
      Function<T, String> name,
      Function<T, String> id) {
    FieldExtractor<T> fields = (item, noTrunc, now) -> RecordMapper.write(item);
    return new Listing<>(kind, type, UnaryOperator.identity(), table, fields, name, id);
  }

  /**
   * Creates a listing whose table columns are a subset of the template fields. Rows keep the order
   * returned by the daemon.
   */
  private static <T extends Record> Listing<T> ofFields(
      String kind,
      Class<T> type,
      FieldExtractor<T> fields,
      Function<T, String> name,
      Function<T, String> id,
      List<String> columns) {
    TableBuilder<T> table =
        (items, wide, now) ->
            ListFields.table(
                kind, columns, items.stream().map(item -> fields.of(item, wide, now)).toList());
    return new Listing<>(kind, type, UnaryOperator.identity(), table, fields, name, id);
  }

  /** Returns the listing of a manifest kind. */
  public static Listing<?> of(ManifestKind kind) {
    return switch (kind) {
      case CLUSTER -> CLUSTERS;
      case NODE -> NODES;
      case NETWORK -> NETWORKS;
      case SECRET -> SECRETS;
      case CONFIG -> CONFIGS;
      case POLICY -> POLICIES;
      case NOTIFICATION -> NOTIFICATIONS;
      case IDENTITYPROVIDER -> IDENTITY_PROVIDERS;
      case GITSOURCE -> GIT_SOURCES;
      case BACKUP -> BACKUPS;
      case INGRESS -> INGRESS;
      case FLOATINGADDRESS -> FLOATING_ADDRESSES;
      case STACK -> STACKS;
    };
  }

  /** Returns the listings of all kinds that commands accept as an argument. */
  static Stream<Listing<?>> all() {
    return Stream.concat(
        ManifestKind.all().map(Listing::of),
        Stream.of(
            SETS,
            SERVICES,
            TASKS,
            ROUTES,
            JOBS,
            VOLUMES,
            IMAGES,
            TOKENS,
            REGISTRIES,
            DECRYPTION_KEYS));
  }

  /** Returns the manifest kind of the listed objects, or empty if they have no manifest. */
  public Optional<ManifestKind> manifestKind() {
    return ManifestKind.byDisplayName(kind).filter(found -> of(found).equals(this));
  }

  /** Returns whether the view of each object has a {@code health} condition. */
  public boolean hasHealth() {
    return equals(SERVICES) || manifestKind().filter(ManifestKind::hasHealth).isPresent();
  }

  /** Returns whether the API serves single objects of this kind, and not only their list. */
  public boolean hasObjectPath() {
    return !List.of(ROUTES, IMAGES, TOKENS, REGISTRIES, DECRYPTION_KEYS).contains(this);
  }

  /** Returns the part of the response for one object that has the same form as a list item. */
  public Tree summary(Tree detail) {
    return detail.at(kind) instanceof Mapping summary ? summary : detail;
  }

  /** Returns the name of the object that a list item describes. */
  public String nameOf(Tree item) {
    return name.apply(RecordMapper.read(item, type));
  }

  /**
   * Returns the names of all objects of this kind, from the manager's local state.
   *
   * @throws dev.skep.cli.client.DaemonException if the request fails
   */
  public List<String> names(DaemonClient daemon) {
    return isSingleton() ? List.of() : daemon.list(path(), type).stream().map(name).toList();
  }

  /** Returns the listing for a singular or plural kind name. */
  public static Optional<Listing<?>> findByName(String kindName) {
    return all()
        .filter(listing -> listing.kind.equals(kindName) || listing.path().equals("/" + kindName))
        .findFirst();
  }

  /** Returns whether a cluster has only one object of this kind, so that it needs no name. */
  public boolean isSingleton() {
    return manifestKind().filter(ManifestKind::isSingleton).isPresent();
  }

  /** Returns the API path of one object. The name is ignored for a singleton. */
  public String path(String name) {
    return isSingleton() ? "/" + kind : path() + "/" + DaemonClient.encode(name);
  }

  /** Returns the API path that lists the objects of this kind. */
  public String path() {
    return kind.endsWith("y") && !kind.endsWith("ey")
        ? "/" + kind.substring(0, kind.length() - 1) + "ies"
        : "/" + kind + (kind.endsWith("s") ? "es" : "s");
  }

  /** Builds the table for a list of objects. */
  @FunctionalInterface
  interface TableBuilder<T> {
    /** Builds a table. A wide table has all columns and is not truncated. */
    TextTable of(List<T> items, boolean wide, Instant now);
  }

  /** Extracts the fields that format templates can use. */
  @FunctionalInterface
  interface FieldExtractor<T> {
    /**
     * Returns the fields of an object by name. If {@code noTrunc} is set, values are not truncated.
     */
    Tree of(T item, boolean noTrunc, Instant now);
  }

  /** Output formats. */
  public enum Format {
    table,
    wide,
    json,
    yaml,
    name
  }

  /** Renders a list response from the daemon in the given format. */
  String render(Tree items, Format format, Instant now) {
    List<T> objects = RecordMapper.readAll(items, type);
    return switch (format) {
      case table -> table.of(objects, false, now).toString();
      case wide -> table.of(objects, true, now).toString();
      case name -> lines(objects, item -> kind + "/" + name.apply(item));
      case json -> JsonWriter.pretty(items) + "\n";
      case yaml -> YamlWriter.write(items);
    };
  }

  /** Returns the template fields of each object, in display order. */
  List<Tree> fields(Tree items, boolean noTrunc, Instant now) {
    return sorted.apply(RecordMapper.readAll(items, type)).stream()
        .map(item -> fields.of(item, noTrunc, now))
        .toList();
  }

  /** Renders only the IDs, one per line. */
  String renderIds(Tree items) {
    return lines(RecordMapper.readAll(items, type), id);
  }

  private String lines(List<T> items, Function<T, String> line) {
    StringBuilder out = new StringBuilder();
    sorted.apply(items).forEach(item -> out.append(line.apply(item)).append('\n'));
    return out.toString();
  }
}
