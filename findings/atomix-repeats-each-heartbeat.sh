#!/usr/bin/env bash
# An idle Atomix leader sends each heartbeat more than once.
#
# Affects atomix-raft 3.1.12. A heartbeat completes when a majority responds to a request that was sent in a later millisecond
# than the start of the heartbeat. The first request almost never qualifies, so each response triggers another request until
# the clock advances. Linearizable queries have the same problem.
# Workaround: use a separate timer that makes the leader's appender send one request to each member.
#
# Expected: one request per follower per heartbeat interval.
# Observed: two requests, with two members in one process.
# Requires JDK 25 and Maven. Downloads Atomix from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.atomix</groupId><artifactId>atomix-raft</artifactId><version>3.1.12</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import module java.base;
import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.MemberId;
import io.atomix.primitive.PrimitiveType;
import io.atomix.primitive.PrimitiveTypeRegistry;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import java.lang.reflect.Proxy;

class Finding {
  static final Duration INTERVAL = Duration.ofMillis(100);
  static final Map<String, Function<Object, Object>> HANDLERS = new ConcurrentHashMap<>();
  static final AtomicInteger APPENDS = new AtomicInteger();

  static <T> T standIn(Class<T> type, InvocationHandler calls) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }

  /** Returns a protocol that passes each request directly to the other member's matching handler. */
  @SuppressWarnings("unchecked")
  static RaftServerProtocol wire(MemberId self) {
    return standIn(RaftServerProtocol.class, (_, method, given) -> {
      String name = method.getName().toLowerCase(Locale.ROOT);
      if (name.startsWith("register")) {
        return HANDLERS.put(self + name, (Function<Object, Object>) given[0]);
      }
      APPENDS.addAndGet(name.equals("append") ? 1 : 0);
      return HANDLERS.get(given[0] + "register" + name + "handler").apply(given[1]);
    });
  }

  static RaftServer server(MemberId id) {
    return RaftServer.builder(id)
        .withProtocol(wire(id))
        .withMembershipService(standIn(ClusterMembershipService.class, (_, _, _) -> null))
        .withPrimitiveTypes(
            standIn(PrimitiveTypeRegistry.class, (_, _, _) -> List.of(standIn(PrimitiveType.class, (_, _, _) -> null))))
        // Limit the entry size, because just checking for a large entry can take a millisecond.
        .withStorage(
            RaftStorage.builder().withDirectory(id.id()).withMaxEntrySize(1024).withNamespace(RaftNamespaces.RAFT_STORAGE).build())
        .withHeartbeatInterval(INTERVAL)
        .build();
  }

  public static void main(String[] arguments) throws Exception {
    List<MemberId> ids = List.of(MemberId.from("a"), MemberId.from("b"));
    List<RaftServer> servers = ids.stream().map(Finding::server).toList();
    servers.stream().map(server -> server.bootstrap(ids)).toList().forEach(CompletableFuture::join);
    APPENDS.set(0);
    Thread.sleep(INTERVAL.multipliedBy(100));
    System.out.println(Math.round(APPENDS.get() / 100.0));
    System.exit(0);
  }
}
JAVA
seen=$(timeout 120 "${JAVA_HOME:+$JAVA_HOME/bin/}java" --add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED \
  --add-opens=java.base/java.util=ALL-UNNAMED -cp 'lib/*' Finding.java 2> errors) || { cat errors >&2; exit 1; }
echo "$seen requests per heartbeat"
[ "$seen" -ge 2 ]
