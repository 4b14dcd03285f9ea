package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataTicket;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ImageCheckRequest;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LayerStore.Client;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.jspecify.annotations.Nullable;

/** Nodes with real layer stores and fake engines. The first nodes by ID are the managers. */
final class TestNodes {
  static final Client ADMIN = new Client("root", true);
  static final Client ANN = new Client("token:ann", false);
  static final Client BOB = new Client("token:bob", false);

  final List<Host> hosts = new ArrayList<>();
  final AtomicLong nanos = new AtomicLong();
  final InMemoryDataConnections data = new InMemoryDataConnections();
  final AtomicInteger lostCopies = new AtomicInteger();
  private boolean dataConnections;
  private ImageLoader loader = new ImageLoader(connector(), lostCopies::incrementAndGet);

  /** Runs in a fake engine, and can make it fail. */
  interface EngineHook {
    void run() throws RuntimeFailure;
  }

  /** Sees a call of a store, and can delay it or make it fail. */
  interface StoreHook {
    void run(String method, List<Object> arguments) throws IOException;
  }

  private record ConnectionView(DataConnection real, InputStream input, OutputStream output)
      implements DataConnection {
    @Override
    public void closeOutput() throws IOException {
      real.closeOutput();
    }

    @Override
    public void close() {
      real.close();
    }
  }

  /** One node. */
  final class Host implements ImageArchiveStore {
    final Path directory;
    final Map<String, List<String>> images = new ConcurrentHashMap<>();

    /** The files of each archive that the engine has received. */
    final List<Map<String, byte[]>> archives = new CopyOnWriteArrayList<>();

    /** The bytes that the node has written to data connections. */
    final AtomicLong sentBytes = new AtomicLong();

    final LocalLayers local;
    volatile LayerTransfers transfers;
    volatile Node node;
    volatile LayerStore store;
    volatile boolean reachable = true;
    volatile boolean leaving;
    volatile long capacity = 100L << 30;
    volatile int sparePercent = 100;
    volatile long engineSpace = Long.MAX_VALUE;
    volatile EngineHook beforeLoad = () -> {};

    Host(Node node, Path directory) {
      this.node = node;
      this.directory = directory;
      this.local =
          new LocalLayers(open(), node.id()::equals, () -> Optional.of(this), this::openData, data);
      this.store = local.store();
      this.transfers = local.transfers();
    }

    private DataConnection openData(DataTicket ticket) throws IOException, InterruptedException {
      DataConnection connection = data.open(ticket);
      return new ConnectionView(
          connection,
          connection.input(),
          new FilterOutputStream(connection.output()) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
              sentBytes.addAndGet(length);
              out.write(bytes, offset, length);
            }
          });
    }

    FileLayerStore open() {
      return new FileLayerStore(
          directory, this::storeSpace, () -> leaving, nanos::get, Runnable::run);
    }

    private ImageSpaceView storeSpace() {
      long free =
          capacity
              - Stream.of("blobs", "uploads")
                  .flatMap(name -> files(name).stream())
                  .mapToLong(file -> file.toFile().length())
                  .sum();
      return new ImageSpaceView(free, free / 100 * sparePercent);
    }

    List<Path> files(String name) {
      File @Nullable [] files = directory.resolve(name).toFile().listFiles();
      return files == null ? List.of() : Stream.of(files).map(File::toPath).toList();
    }

    Path fileOf(byte[] layer) {
      String hex = TestImage.digest(layer).substring("sha256:".length());
      return files("blobs").stream()
          .filter(file -> file.toString().contains("/" + hex))
          .findFirst()
          .orElseThrow();
    }

    /** Changes a byte as a failing disk would, without changing the file's time. */
    void corrupt(byte[] layer) throws IOException {
      Path file = fileOf(layer);
      FileTime modified = Files.getLastModifiedTime(file);
      byte[] content = Files.readAllBytes(file);
      content[content.length / 2]++;
      Files.write(file, content);
      Files.setLastModifiedTime(file, modified);
    }

    String name() {
      return node.meta().name();
    }

    /** Makes one method of the store fail, as a read-only disk would. */
    void failOn(String methodName) {
      intercept((method, _) -> {
        if (method.equals(methodName)) {
          throw new IOException("read-only file system");
        }
      });
    }

    /** Runs a hook before each call of the store. */
    void intercept(StoreHook hook) {
      LayerStore real = store;
      InvocationHandler handler =
          (_, method, arguments) -> {
            hook.run(method.getName(), arguments == null ? List.of() : List.of(arguments));
            try {
              return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
              throw e.getTargetException();
            }
          };
      store =
          (LayerStore)
              Proxy.newProxyInstance(
                  LayerStore.class.getClassLoader(), new Class<?>[] {LayerStore.class}, handler);
    }

    void demote() {
      node = node.withRole(Node.Role.WORKER).withManager(null);
    }

    void markDown() {
      node = node.withStatus(node.status().withState(Node.State.DOWN));
      reachable = false;
    }

    @Override
    public Optional<List<String>> layers(String image) {
      return Optional.ofNullable(images.get(image));
    }

    @Override
    public List<String> list() {
      return List.copyOf(images.keySet());
    }

    @Override
    public Optional<ImageSpaceView> space() {
      return Optional.of(new ImageSpaceView(engineSpace, 0));
    }

    /** Like the containerd store, reports success even if it lacks a layer. */
    @Override
    public void load(InputStream archive) throws RuntimeFailure {
      beforeLoad.run();
      Map<String, byte[]> files = new HashMap<>();
      archives.add(files);
      try {
        TarArchiveInputStream tar = new TarArchiveInputStream(archive);
        for (TarArchiveEntry entry = tar.getNextEntry();
            entry != null;
            entry = tar.getNextEntry()) {
          files.put(entry.getName(), tar.readAllBytes());
        }
      } catch (IOException e) {
        throw new RuntimeFailure.Rejected("truncated archive");
      }
      Tree manifest = json(files, "manifest.json").items().getFirst();
      List<String> layers =
          json(files, manifest.at("Config").text()).at("rootfs").at("diff_ids").strings();
      for (int i = 0; i < layers.size(); i++) {
        List<String> chain = layers.subList(0, i + 1);
        if (!files.containsKey(manifest.at("Layers").strings().get(i))
            && images.values().stream()
                .noneMatch(base -> Collections.indexOfSubList(base, chain) == 0)) {
          return;
        }
      }
      images.put(manifest.at("RepoTags").strings().getFirst(), layers);
    }

    private static Tree json(Map<String, byte[]> files, String name) throws RuntimeFailure {
      byte @Nullable [] content = files.get(name);
      if (content == null) {
        throw new RuntimeFailure.Rejected("no " + name);
      }
      return JsonReader.read(new String(content, UTF_8));
    }

    @Override
    public void close() {}
  }

  TestNodes(Path directory, int managers, int workers) {
    List<Node> nodes =
        IntStream.range(0, managers + workers)
            .mapToObj(i -> Samples.node("n" + i))
            .sorted(Comparator.comparing(Node::id))
            .toList();
    for (Node node : nodes) {
      hosts.add(
          new Host(
              hosts.size() < managers ? node : node.withRole(Node.Role.WORKER).withManager(null),
              directory.resolve(node.meta().name())));
    }
  }

  /** Raises the feature level, and runs all operations on the first node, which is the leader. */
  TestNodes withDataConnections() {
    dataConnections = true;
    for (Host host : hosts) {
      host.node =
          host.node.withDescription(
              host.node.description().withFeatureLevel(FeatureLevel.DATA_CONNECTIONS));
    }
    loader = new ImageLoader(connector(), lostCopies::incrementAndGet);
    return this;
  }

  Host host(int index) {
    return hosts.get(index);
  }

  List<String> names(int... indexes) {
    return IntStream.of(indexes).mapToObj(index -> host(index).name()).sorted().toList();
  }

  List<Mutation> puts() {
    return hosts.stream().<Mutation>map(host -> new Mutation.Put(host.node)).toList();
  }

  ClusterState state() {
    List<Mutation> mutations = new ArrayList<>(puts());
    if (dataConnections) {
      mutations.addFirst(new Mutation.RaiseFeatureLevel(FeatureLevel.DATA_CONNECTIONS));
      mutations.addFirst(new Mutation.StartTerm(1, host(0).node.id(), false));
    }
    return ClusterState.EMPTY
        .apply(new LogEntry(Transaction.of(Samples.id("tx"), mutations), Instant.EPOCH))
        .state();
  }

  ClusterState stateWithService(TestImage image) {
    ServiceSpec spec = Samples.spec("web", 1);
    spec =
        spec.withTask(spec.task().withContainer(spec.task().container().withImage(image.name())));
    return state()
        .apply(
            new LogEntry(
                Transaction.of(Samples.id("service"), Samples.create(spec)), Instant.EPOCH))
        .state();
  }

  ImageConnector connector() {
    return new ImageConnector(
        id -> new ImageNode(connect(id).store, connect(id).transfers),
        this::connect,
        dataConnections ? Optional.of(host(0).local) : Optional.empty());
  }

  private Host connect(Id id) {
    return hosts.stream()
        .filter(host -> host.reachable && host.node.id().equals(id))
        .findFirst()
        .orElseThrow(() -> new UnreachableException("no route"));
  }

  ClusterImages cluster() {
    return new ClusterImages(state(), connector());
  }

  List<String> check(TestImage image, Client client) throws InterruptedException {
    return cluster().check(new ImageCheckRequest("amd64", image.layers(), 0), client);
  }

  /** Pushes an image as the CLI does. */
  PushedImageView push(TestImage image, Client client) throws InterruptedException {
    for (String digest : check(image, client)) {
      cluster()
          .upload(
              digest,
              0,
              client,
              new ByteArrayInputStream(image.contents().get(image.layers().indexOf(digest))));
    }
    return cluster().push(image.reference(), image.config(), client, Instant.EPOCH);
  }

  /** Replaces an image's lost copies, and returns the nodes that have it afterward. */
  List<String> repair(TestImage image) throws InterruptedException {
    ClusterImages cluster = cluster();
    cluster
        .replicator()
        .repair(image.reference(), cluster.stores().survey(LayerQuery.ALL), Instant.EPOCH);
    return cluster.stores().survey(LayerQuery.ALL).holders(image.name()).stream()
        .map(LayerSurvey.Reply::name)
        .sorted()
        .toList();
  }

  void load(int index, TestImage image) throws InterruptedException {
    loader.load(state(), host(index).node, image.reference());
  }
}
