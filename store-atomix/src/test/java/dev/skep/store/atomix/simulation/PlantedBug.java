package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.HardState;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.RecoveredState;
import dev.skep.store.atomix.log.RecoveredState.StartupAction;

/**
 * Deliberate bugs in the voting, recovery and disk write rules. The simulation must detect each of
 * them.
 */
enum PlantedBug implements Decisions {
  IGNORES_LOST_ENTRIES_WHEN_VOTING {
    @Override
    public boolean mayVoteFor(HardState hardState, LogPosition candidate, boolean empty) {
      return true;
    }
  },
  BECOMES_LEADER_WITH_MISSING_ENTRIES {
    @Override
    public boolean mayBecomeLeader(HardState hardState, LogPosition end) {
      return true;
    }
  },
  DOES_NOT_RECORD_DATA_LOSS {
    @Override
    public HardState afterDataLoss(HardState hardState, LogPosition end) {
      return hardState.withAcknowledged(end);
    }
  },
  RESUMES_AS_VOTER_WITHOUT_FILES {
    @Override
    public StartupAction startupAction(RecoveredState recovered) {
      return StartupAction.RESUME;
    }
  },
  KEEPS_SINGLE_HARD_STATE_COPY {
    @Override
    public int hardStateCopies() {
      return 1;
    }
  },
  LEAVES_STALE_ENTRIES_AFTER_LOG_END {
    @Override
    public boolean zeroesAfterLogEnd() {
      return false;
    }

    @Override
    public boolean truncatesBeforeAppend() {
      return false;
    }
  },
  REPLACES_TAIL_WITHOUT_TRUNCATING {
    @Override
    public boolean truncatesBeforeAppend() {
      return false;
    }
  },
  ACKNOWLEDGES_BEFORE_FLUSH {
    @Override
    public boolean flushesBeforeAck() {
      return false;
    }
  },
  ACKNOWLEDGES_ON_FULL_DISK {
    @Override
    public boolean checksFreeSpace() {
      return false;
    }
  }
}
