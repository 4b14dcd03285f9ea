package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse.Status;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AppendRejectionsTest {
  private static final String DISK_FULL_SUMMARY = "manager a reports: the disk is full";
  private final AppendRejections rejections = new AppendRejections();

  @BeforeEach
  void recordRejectionOfEntry11() {
    rejections.onRoleChanged(3);
    reject("a", 3);
  }

  private void reject(String peer, long term) {
    AppendResponse rejection =
        AppendResponse.builder()
            .withStatus(Status.ERROR)
            .withError(RaftError.Type.UNAVAILABLE, "the disk is full")
            .build();
    rejections.recordResponse(peer, request(term, 10, 1), rejection);
  }

  private void accept(String peer, long previous, int entries) {
    AppendResponse accepted =
        AppendResponse.builder()
            .withStatus(Status.OK)
            .withTerm(3)
            .withSucceeded(true)
            .withLastLogIndex(previous + entries)
            .build();
    rejections.recordResponse(peer, request(3, previous, entries), accepted);
  }

  private static AppendRequest request(long term, long previous, int entries) {
    List<RaftLogEntry> written = Collections.nCopies(entries, new InitializeEntry(term, 1));
    return AppendRequest.builder()
        .withTerm(term)
        .withLeader(io.atomix.cluster.MemberId.from("m"))
        .withPrevLogIndex(previous)
        .withPrevLogTerm(1)
        .withEntries(written)
        .withCommitIndex(0)
        .build();
  }

  @Test
  void clearsRejectionWhenFollowerAcceptsEntries() {
    assertThat(rejections.summary()).isEqualTo(DISK_FULL_SUMMARY);
    accept("a", 10, 1);
    assertThat(rejections.summary()).isEmpty();
  }

  @Test
  void clearsRejectionWhenFollowerAlreadyHasEntries() {
    accept("a", 11, 0);
    assertThat(rejections.summary()).isEmpty();
  }

  @Test
  void keepsRejectionWhenFollowerOnlyAcknowledgesHeartbeat() {
    accept("a", 10, 0);
    accept("b", 11, 0);
    assertThat(rejections.summary()).isEqualTo(DISK_FULL_SUMMARY);
  }

  @Test
  void clearsRejectionWhenFollowerIsRemoved() {
    rejections.retainOnly(Set.of("a", "b"));
    assertThat(rejections.summary()).isEqualTo(DISK_FULL_SUMMARY);
    rejections.retainOnly(Set.of("b"));
    assertThat(rejections.summary()).isEmpty();
  }

  @Test
  void clearsRejectionsOnRoleChangeAndIgnoresStaleOnes() {
    rejections.onRoleChanged(4);
    reject("a", 3);
    assertThat(rejections.summary()).isEmpty();
    reject("a", 4);
    assertThat(rejections.summary()).isEqualTo(DISK_FULL_SUMMARY);
  }
}
