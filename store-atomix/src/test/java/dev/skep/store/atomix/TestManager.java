package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.store.atomix.transport.TlsContextProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;

/** Creates settings and stores for managers that listen on loopback. */
final class TestManager {
  private TestManager() {}

  /** A listener that records a manager's fatal errors and removal notifications. */
  record RecordingListener(List<Throwable> failures, List<String> removals)
      implements MemberListener {
    RecordingListener() {
      this(new CopyOnWriteArrayList<>(), new CopyOnWriteArrayList<>());
    }

    @Override
    public void onRemoved() {
      removals.add("removed");
    }

    @Override
    public void onFailed(Throwable cause) {
      failures.add(cause);
    }
  }

  static StoreSettings settings(
      Id self, Path directory, TlsContextProvider tls, Map<Id, InetSocketAddress> addresses) {
    InetSocketAddress listenAddress =
        addresses.getOrDefault(self, new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
    PeerTransport.Settings peers =
        new PeerTransport.Settings(
            self.toString(),
            listenAddress,
            peer -> Optional.ofNullable(addresses.get(Id.parse(peer))),
            tls,
            TestAuthority.verifier(),
            RejectionLogger.create());
    return StoreSettings.defaults(self, directory, peers);
  }

  static AtomixStore open(StoreSettings settings, MemberListener listener) throws IOException {
    Executor executor = ForkJoinPool.commonPool();
    return AtomixStore.open(settings, java.time.InstantSource.system(), executor, listener);
  }
}
