package dev.skep.store.atomix.raft;

/** The request types that Raft members exchange. The numeric codes are part of the wire format. */
enum RaftMessage {
  POLL(1),
  VOTE(2),
  APPEND(3),
  INSTALL(4),
  CONFIGURE(5),
  JOIN(6),
  RECONFIGURE(7),
  TRANSFER(8),
  /** Sent by the leader to notify a member that it has been removed. */
  REMOVED(16),
  /** Sent by the leader to ask a member to take over leadership. */
  TAKE_OVER(17),
  /** Requests the list of a member's state files. */
  LIST_STATE_FILES(18),
  /** Requests a chunk of a state file. */
  FILE_CHUNK(19),
  /**
   * Sent to the leader by a member that has lost its files and must be removed before it can
   * rejoin.
   */
  READMIT(20);

  private final byte kind;

  RaftMessage(int kind) {
    this.kind = (byte) kind;
  }

  byte kind() {
    return kind;
  }
}
