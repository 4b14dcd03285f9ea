#!/usr/bin/env bash
# A virtual thread can resume in the network namespace of the thread that woke it up.
#
# Affects JDK 25 on Linux. The usual way to use a network namespace from Java is a short-lived platform thread that calls
# setns(2) or unshare(2), and returns its result through a future. If the caller is a virtual thread and no carrier is idle,
# completing the future starts a carrier from inside the namespace. That carrier then runs any virtual thread until it has been
# idle for 30 seconds, so unrelated code sees other interfaces and opens its sockets in the wrong namespace.
# Workaround: join the platform thread instead of waiting for the future. A thread of the JVM then resumes the caller.
#
# Expected: only the platform thread is ever in the new namespace.
# Observed when eight callers keep their carriers busy:
#   FutureTask.get  some callers resume in a new namespace
#   Thread.join     all callers resume in the original namespace
# Requires JDK 25 and root. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > Finding.java <<'JAVA'
import java.lang.foreign.*;
import java.lang.management.ManagementFactory;

static final int CLONE_NEWNET = 0x40000000;
static volatile boolean done;

static Path namespace() throws IOException {
  return Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net"));
}

void main(String[] arguments) throws Exception {
  Linker linker = Linker.nativeLinker();
  var unshare =
      linker.downcallHandle(
          linker.defaultLookup().findOrThrow("unshare"),
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
  var call = MethodHandleProxies.asInterfaceInstance(IntUnaryOperator.class, unshare);
  var scheduler =
      ManagementFactory.getPlatformMXBean(jdk.management.VirtualThreadSchedulerMXBean.class);
  scheduler.setParallelism(1);
  var entered = new CountDownLatch(8);
  var exits = new Semaphore(0);
  var seen = new LinkedBlockingQueue<Path>();
  for (int caller = 0; caller < 8; caller++) {
    Thread.startVirtualThread(new FutureTask<>(() -> {
      var task = new FutureTask<>(() -> {
        if (call.applyAsInt(CLONE_NEWNET) != 0) System.exit(2);
        entered.countDown();
        exits.acquire();
        return true;
      });
      Thread thread = Thread.ofPlatform().daemon().start(task);
      if (arguments[0].equals("join")) thread.join(); else task.get();
      seen.add(namespace());
      while (!done) Thread.onSpinWait();
      return true;
    }));
  }
  entered.await();
  scheduler.setParallelism(16);
  boolean moved = false;
  for (int caller = 0; caller < 8; caller++) {
    exits.release();
    moved |= !seen.take().equals(namespace());
  }
  done = true;
  IO.println(moved ? "some callers resume in a new namespace" : "all callers resume in the original namespace");
}
JAVA
java=("${JAVA_HOME:+$JAVA_HOME/bin/}java" --enable-native-access=ALL-UNNAMED Finding.java)
get=$("${java[@]}" get)
join=$("${java[@]}" join)
printf '%-16s%s\n' FutureTask.get "$get" Thread.join "$join"
[ "$get" = "some callers resume in a new namespace" ]
[ "$join" = "all callers resume in the original namespace" ]
