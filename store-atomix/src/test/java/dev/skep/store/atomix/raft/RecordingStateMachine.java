package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.snapshot.ReplicatedStateMachine;
import dev.skep.store.atomix.snapshot.files.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A state machine that records the applied commands as an ordered list of strings. */
public final class RecordingStateMachine implements ReplicatedStateMachine {
  private volatile List<String> lines = List.of();

  private final CompletableFuture<Void> resumed;

  /** Creates a state machine that applies commands without delay. */
  public RecordingStateMachine() {
    this(CompletableFuture.completedFuture(null));
  }

  /** Creates a state machine that blocks in {@link #apply} until the future completes. */
  RecordingStateMachine(CompletableFuture<Void> resumed) {
    this.resumed = resumed;
  }

  public List<String> lines() {
    return lines;
  }

  @Override
  public byte[] apply(long index, byte[] command) {
    resumed.join();
    String line = new String(command, StandardCharsets.UTF_8);
    if (line.equals("poison")) {
      throw new IllegalStateException("unknown command");
    }
    List<String> next = new ArrayList<>(lines);
    next.add(line);
    lines = List.copyOf(next);
    return ("" + next.size()).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public StateSnapshot snapshot() {
    List<String> current = lines;
    return out -> {
      DataOutputStream data = new DataOutputStream(out);
      for (String line : current) {
        byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
        data.writeInt(bytes.length);
        data.write(bytes);
      }
      data.flush();
    };
  }

  @Override
  public void restore(InputStream in) throws IOException {
    List<String> restored = new ArrayList<>();
    DataInputStream data = new DataInputStream(in);
    try {
      while (true) {
        byte[] bytes = new byte[data.readInt()];
        data.readFully(bytes);
        restored.add(new String(bytes, StandardCharsets.UTF_8));
      }
    } catch (EOFException e) {
      lines = List.copyOf(restored);
    }
  }
}
