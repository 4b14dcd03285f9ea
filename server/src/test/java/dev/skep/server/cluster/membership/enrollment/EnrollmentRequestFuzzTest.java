package dev.skep.server.cluster.membership.enrollment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.api.Id;
import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.model.Node;
import dev.skep.api.model.Specimens;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Fuzzes the body of join, renewal, and recovery requests. It calls admission directly, because
 * {@link EnrollmentService} would connect to the addresses in the input.
 */
class EnrollmentRequestFuzzTest implements FuzzTarget {
  private static final SwarmJoinToken TOKEN = new SwarmJoinToken("p".repeat(50), "s".repeat(25));
  private static final Id NODE = Samples.id("new");

  private final ClusterState state =
      commit(
          ClusterState.EMPTY,
          Transaction.of(
              Samples.id("init"),
              List.of(new Mutation.Put(Samples.cluster()), new Mutation.Put(Samples.node("m1")))));

  @Override
  public List<byte[]> seeds() throws ReflectiveOperationException {
    EnrollmentProtocol.Request request =
        new EnrollmentProtocol.Request(
            TOKEN.text(),
            "",
            "10.0.0.9",
            new Node.Manager("10.0.0.9:2377", "[fd00::9]:2378"),
            Node.Availability.ACTIVE,
            (Node.Description) Specimens.any(Node.Description.class, 1),
            true);
    return FuzzTarget.utf8(ApiCodec.encode(request));
  }

  @Override
  public boolean check(byte[] input) {
    String json = new String(input, UTF_8);
    EnrollmentProtocol.Request request;
    try {
      request = ApiCodec.decodeUntrusted(json, EnrollmentProtocol.Request.class);
    } catch (IllegalArgumentException e) {
      // The daemon log must not contain the token. An error may quote another field, to which the
      // fuzzer can copy the secret.
      if (!json.replace("{\"token\":\"" + TOKEN.text() + '"', "").contains(TOKEN.secret())
          && !json.contains("\\")) {
        FuzzTarget.assertOmits(e, TOKEN.secret());
      }
      return false;
    }
    return admit(request, Node.Role.WORKER) && admit(request, Node.Role.MANAGER);
  }

  private boolean admit(EnrollmentProtocol.Request request, Node.Role role) {
    NewNode node =
        new NewNode(
            NODE,
            role,
            request.availability(),
            request.description(),
            Optional.of(request.manager()));
    Transaction transaction;
    try {
      NodeAdmission.checkDataPathFamily(state, request.address());
      transaction =
          NodeAdmission.admit(state, new Request(Samples.id("join"), Instant.EPOCH, "test"), node)
              .transaction();
    } catch (RejectedException e) {
      return false;
    }
    assertThat(commit(state, transaction).node(NODE)).isPresent();
    return true;
  }

  /** Commits a transaction, which the other managers must be able to read from the Raft log. */
  private static ClusterState commit(ClusterState state, Transaction transaction) {
    LogEntry entry = new LogEntry(transaction, Instant.EPOCH);
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
    return state.apply(entry).state();
  }
}
