package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.agent.AssignedHook;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.controllers.volume.VolumeAssignments;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks what has been sent to one node and what is still pending. Changes are recorded only as
 * task IDs and looked up at send time, so the session's memory use is bounded by the node's task
 * count, however slow the node is.
 *
 * <p>Any thread may mark changes. Only one thread may send.
 */
final class NodeSession {
  /** Maximum number of changes in one incremental update, as in Docker Swarm. */
  static final int MAX_CHANGES = 100;

  /**
   * Size limit for the secret and config content in one message. The remainder is sent in separate
   * messages after the tasks that reference it.
   */
  static final int MAX_PAYLOAD_BYTES = 4 * 1024 * 1024;

  /**
   * Maximum amount of secret and config content, in bytes, that the session assumes the node has
   * cached. Beyond this amount, content is sent again when it is needed. Nodes evict unreferenced
   * content, oldest first, but retain more than this amount.
   */
  private static final long MAX_TRACKED_PAYLOAD_BYTES = 16 * 1024 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(NodeSession.class);

  private final SessionChannel channel;
  private final Set<String> sentDigests = new HashSet<>();

  /** The content that sent tasks still need, by digest. It is decrypted as the node reads it. */
  private final SequencedMap<String, PayloadVersion> queuedPayloads = new LinkedHashMap<>();

  private volatile boolean payloadsPending;
  private long sentPayloadBytes;
  private long sequenceNumber;
  private final Set<Id> changedTasks = new LinkedHashSet<>();
  private boolean fullSyncPending = true;
  private boolean pullsPending = true;
  private boolean proxyPending;
  private boolean volumesPending;
  private @Nullable List<AssignedVolume> sentVolumes;
  private boolean hostPathsPending = true;
  private @Nullable List<String> sentHostPaths;
  private boolean hooksPending = true;
  private @Nullable List<AssignedHook> sentHooks;
  private final HookAssignments hooks;
  private final NetworkFeed networks;
  private final ProxyFeed proxy;
  private final BiFunction<ClusterState, AssignedTask, AssignedTask> assignmentMapper;
  private final Function<PayloadVersion, Bytes> decryptPayload;

  /**
   * @param networkSegments the digests of the network state segments that the node already has
   * @param assignmentMapper maps an assignment to the version that should be sent to the node in
   *     the given state
   * @param decryptPayload decrypts the content of secrets and configs
   */
  NodeSession(
      SessionChannel channel,
      List<String> networkSegments,
      BiFunction<ClusterState, AssignedTask, AssignedTask> assignmentMapper,
      Function<PayloadVersion, Bytes> decryptPayload,
      ProxySnapshotCache proxySnapshots,
      HookAssignments hooks) {
    this.hooks = hooks;
    this.channel = channel;
    this.assignmentMapper = assignmentMapper;
    this.decryptPayload = decryptPayload;
    this.networks = new NetworkFeed(channel, networkSegments);
    this.proxy = new ProxyFeed(channel, proxySnapshots);
  }

  Id node() {
    return channel.peer().node();
  }

  /** Returns the feed that sends the node's networks. */
  NetworkFeed networks() {
    return networks;
  }

  /** Records that a task on this node was created, updated or deleted. */
  synchronized void mark(Id task) {
    if (!fullSyncPending) {
      changedTasks.add(task);
    }
  }

  /** Records that changes were missed, so the complete set of assignments must be sent again. */
  synchronized void markFullSync() {
    fullSyncPending = true;
    pullsPending = true;
    hooksPending = true;
    hostPathsPending = true;
    changedTasks.clear();
  }

  /** Records that the images that the node must pull for updates have changed. */
  synchronized void markPulls() {
    pullsPending = true;
  }

  /** Records that the proxy's configuration may have changed. */
  synchronized void markProxy() {
    proxyPending = true;
  }

  /** Records that the instructions for the node's volumes may have changed. */
  synchronized void markVolumes() {
    volumesPending = true;
  }

  /** Records that the hooks of the node's floating addresses may have changed. */
  synchronized void markHooks() {
    hooksPending = true;
  }

  /** Records that the host paths that the node must inspect may have changed. */
  synchronized void markHostPaths() {
    hostPathsPending = true;
  }

  private synchronized boolean takeHostPaths() {
    boolean due = hostPathsPending;
    hostPathsPending = false;
    return due;
  }

  private synchronized boolean takeHooks() {
    boolean due = hooksPending;
    hooksPending = false;
    return due;
  }

  private synchronized boolean takeVolumes() {
    boolean due = volumesPending;
    volumesPending = false;
    return due;
  }

  private synchronized boolean takeProxy() {
    boolean due = proxyPending;
    proxyPending = false;
    return due;
  }

  private synchronized boolean takePulls() {
    boolean due = pullsPending;
    pullsPending = false;
    return due;
  }

  /** Returns whether there are task changes that have not been sent yet. */
  synchronized boolean hasPendingChanges() {
    return fullSyncPending
        || pullsPending
        || proxyPending
        || volumesPending
        || hooksPending
        || hostPathsPending
        || payloadsPending
        || !changedTasks.isEmpty();
  }

  private synchronized boolean takeFullSync() {
    boolean due = fullSyncPending;
    fullSyncPending = false;
    return due;
  }

  private synchronized List<Id> takeChanged() {
    List<Id> taken = new ArrayList<>();
    Iterator<Id> pending = changedTasks.iterator();
    while (pending.hasNext() && taken.size() < MAX_CHANGES) {
      taken.add(pending.next());
      pending.remove();
    }
    return taken;
  }

  /**
   * Sends pending task changes until the channel is full.
   *
   * @param state supplies a state that includes every change marked before this call
   * @return whether any changes remain to be sent
   */
  boolean send(Supplier<ClusterState> state) {
    if (channel.isFull()) {
      return true;
    }
    if (VolumeAssignments.awaitsInventory(state.get(), node())) {
      return false;
    }
    if (takeFullSync()) {
      ClusterState current = state.get();
      sendTasks(current, true, AssignmentView.all(current, node()), List.of());
    }
    if (takeProxy()) {
      proxy.send(state.get(), false);
    }
    if (takeVolumes()) {
      sendVolumes(state.get());
    }
    if (takeHooks()) {
      sendHooks(state.get());
    }
    if (takeHostPaths()) {
      sendHostPaths(state.get());
    }
    if (takePulls()) {
      sendPulls(state.get());
    }
    while (!channel.isFull()) {
      if (payloadsPending) {
        // The node waits for missing secrets and configs, so they can be sent in later messages.
        send(false, List.of(), List.of(), takePayloads());
        continue;
      }
      List<Id> batch = takeChanged();
      if (batch.isEmpty()) {
        return false;
      }
      sendChanges(state.get(), batch);
    }
    return true;
  }

  private void sendVolumes(ClusterState state) {
    List<AssignedVolume> volumes = VolumeAssignments.of(state, node());
    if (!volumes.equals(sentVolumes)) {
      sentVolumes = volumes;
      channel.send(new SessionMessage.AssignedVolumes(volumes));
    }
  }

  /** An empty list is sent too, because the node can have secrets from an earlier session. */
  private void sendHooks(ClusterState state) {
    List<AssignedHook> assigned = hooks.forNode(state, node());
    if (state.featureLevel() > FeatureLevel.INITIAL && !assigned.equals(sentHooks)) {
      sentHooks = assigned;
      channel.send(new SessionMessage.AssignedHooks(assigned));
    }
  }

  private void sendHostPaths(ClusterState state) {
    List<String> paths = HostPathFindings.requestedPaths(state);
    List<String> known =
        state.node(node()).map(it -> it.description().hostPaths()).stream()
            .flatMap(inventory -> inventory.paths().keySet().stream())
            .toList();
    boolean unused = sentHostPaths == null && paths.isEmpty() && known.isEmpty();
    if (!unused && !paths.equals(sentHostPaths)) {
      sentHostPaths = paths;
      channel.send(new SessionMessage.HostPathRequest(paths, known));
    }
  }

  private void sendPulls(ClusterState state) {
    List<AssignedTask> templates = AssignmentView.requestedPulls(state, node());
    List<Payload> logins =
        templates.stream()
            .flatMap(task -> AssignmentView.logins(state, task.service(), task.spec()).stream())
            .flatMap(login -> loadIfUnsent(login.credentials()).stream())
            .toList();
    channel.send(new SessionMessage.RequestedPulls(templates, logins));
  }

  private void sendChanges(ClusterState state, List<Id> batch) {
    List<AssignedTask> put = new ArrayList<>();
    List<Id> removed = new ArrayList<>();
    for (Id task : batch) {
      AssignmentView.assigned(state, node(), task)
          .ifPresentOrElse(put::add, () -> removed.add(task));
    }
    sendTasks(state, false, put, removed);
  }

  private void sendTasks(
      ClusterState state, boolean complete, List<AssignedTask> tasks, List<Id> removed) {
    List<AssignedTask> put =
        tasks.stream().map(task -> assignmentMapper.apply(state, task)).toList();
    if (put.stream().anyMatch(task -> ProxyService.isProxy(task.serviceName()))) {
      proxy.send(state, true);
    }
    sendVolumes(state);
    if (complete) {
      queuedPayloads.clear();
    }
    put.stream()
        .filter(task -> AssignmentView.needsPayloads(state, task))
        .flatMap(task -> AssignmentView.payloads(state, task).values().stream())
        .filter(version -> !sentDigests.contains(version.digest()))
        .forEach(version -> queuedPayloads.put(version.digest(), version));
    send(complete, put, removed, takePayloads());
  }

  /** Returns the queued content for one message. */
  private List<Payload> takePayloads() {
    List<Payload> payloads = new ArrayList<>();
    int bytes = 0;
    while (bytes < MAX_PAYLOAD_BYTES && !queuedPayloads.isEmpty()) {
      Optional<Payload> payload = loadIfUnsent(queuedPayloads.pollFirstEntry().getValue());
      if (payload.isPresent()) {
        payloads.add(payload.get());
        bytes += payload.get().content().length();
      }
    }
    payloadsPending = !queuedPayloads.isEmpty();
    return payloads;
  }

  private Optional<Payload> loadIfUnsent(PayloadVersion version) {
    if (!sentDigests.add(version.digest())) {
      return Optional.empty();
    }
    try {
      Bytes content = decryptPayload.apply(version);
      sentPayloadBytes += content.length();
      if (sentPayloadBytes > MAX_TRACKED_PAYLOAD_BYTES) {
        sentDigests.clear();
        sentPayloadBytes = 0;
      }
      return Optional.of(new Payload(version.digest(), content));
    } catch (IllegalStateException e) {
      // The node will report the missing content in the task's status, where the user can see it.
      LOG.atWarn()
          .addKeyValue("node", node())
          .log("cannot send a secret or config: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private void send(
      boolean complete, List<AssignedTask> put, List<Id> removed, List<Payload> payloads) {
    SessionMessage message = new Assignments(++sequenceNumber, complete, put, removed, payloads);
    channel.send(message);
  }
}
