package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.snapshot.SnapshotManager;
import io.atomix.primitive.PrimitiveBuilder;
import io.atomix.primitive.PrimitiveManagementService;
import io.atomix.primitive.PrimitiveType;
import io.atomix.primitive.PrimitiveTypeRegistry;
import io.atomix.primitive.config.PrimitiveConfig;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import io.atomix.primitive.service.Commit;
import io.atomix.primitive.service.PrimitiveService;
import io.atomix.primitive.service.ServiceConfig;
import io.atomix.primitive.service.ServiceContext;
import io.atomix.primitive.session.Session;
import io.atomix.primitive.session.SessionId;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Namespaces;
import io.atomix.utils.serializer.Serializer;
import io.atomix.utils.time.WallClockTimestamp;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * The only Atomix service that skep registers. It runs on the Atomix state machine thread. There is
 * a single service because Atomix writes all sessions into every service's snapshot.
 *
 * <p>If a service throws an exception, Atomix skips the command and continues, and it even keeps a
 * truncated snapshot. This class therefore does not let exceptions escape. It reports the error and
 * blocks the thread until the member has stopped.
 */
record ReplicatedService(SnapshotManager snapshots, Consumer<Throwable> onFatalError)
    implements PrimitiveService {
  private static final OperationId APPLY = OperationId.command("apply");
  private static final String NAME = "skep";

  static PrimitiveOperation operation(byte[] payload) {
    return new PrimitiveOperation(APPLY, payload);
  }

  @Override
  public byte[] apply(Commit<byte[]> commit) {

    try {
      return snapshots.apply(commit.index(), commit.value());
    } catch (Throwable e) {
      throw stop(e);
    }
  }

  @Override
  public void backup(BackupOutput output) {
    try {
      snapshots.backup(output);
    } catch (Throwable e) {
      throw stop(e);
    }
  }

  @Override
  public void restore(BackupInput input) {
    try {
      snapshots.restore(input);
    } catch (Throwable e) {
      throw stop(e);
    }
  }

  /**
   * Reports a fatal error and blocks until the thread is interrupted, which happens when the member
   * is closed.
   */
  private RuntimeException stop(Throwable cause) {
    if (!(cause instanceof InterruptedException)) {
      onFatalError.accept(cause);
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return new IllegalStateException("this Raft member has stopped", cause);
  }

  @Override
  public void init(ServiceContext context) {}

  @Override
  public void tick(WallClockTimestamp time) {}

  @Override
  public Serializer serializer() {
    return Serializer.using(Namespaces.BASIC);
  }

  @Override
  @SuppressWarnings("rawtypes") // The Atomix interface uses the raw type.
  public void register(Session session) {}

  @Override
  public void expire(SessionId session) {}

  @Override
  public void close(SessionId session) {}

  /** Registers the service with Atomix. Each member has its own instance with its own state. */
  @SuppressWarnings("rawtypes")
  static final class Type implements PrimitiveType, PrimitiveTypeRegistry {
    private static final Namespace CONFIG =
        Namespace.builder()
            .register(Namespaces.BASIC)
            .nextId(Namespaces.BEGIN_USER_CUSTOM_ID)
            .register(ServiceConfig.class)
            .build(NAME);

    private final ReplicatedService service;

    Type(ReplicatedService service) {
      this.service = service;
    }

    static byte[] encodedConfig() {
      return Serializer.using(CONFIG).encode(new ServiceConfig());
    }

    @Override
    public String name() {
      return NAME;
    }

    @Override
    public Namespace namespace() {
      return CONFIG;
    }

    @Override
    public PrimitiveService newService(ServiceConfig config) {
      return service;
    }

    @Override
    public PrimitiveConfig newConfig() {
      throw new UnsupportedOperationException("Atomix clients are not supported");
    }

    @Override
    public PrimitiveBuilder newBuilder(
        String name, PrimitiveConfig config, PrimitiveManagementService management) {
      throw new UnsupportedOperationException("Atomix clients are not supported");
    }

    @Override
    public Collection<PrimitiveType> getPrimitiveTypes() {
      return List.of(this);
    }

    @Override
    public PrimitiveType getPrimitiveType(String name) {
      return this;
    }
  }
}
