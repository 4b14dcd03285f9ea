package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.nftables.Nftables;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated LAN in which each host is a network namespace. Plain bridges replace the Docker
 * Engine's bridges, and small servers act as tasks.
 */
public final class Lan implements AutoCloseable {
  static final int PORT = 80;
  private static final int TIMEOUT_MILLIS = 3000;

  private final Path directory;
  private final NamespaceDirectory namespaces;
  final NetworkNamespace switchNamespace;
  private final List<Closeable> resources = new ArrayList<>();

  Lan(Path directory) {
    this.directory = directory;
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    switchNamespace = namespaces.create("cable");
    run(switchNamespace, Links.createBridge("br0", 1500, MacAddress.forBridge(new Ipv4(0))));
  }

  static void run(NetworkNamespace namespace, NetlinkRequest... requests) {
    try (NetlinkSocket kernel = NetlinkSocket.open(namespace, Family.ROUTE)) {
      kernel.run(requests);
    }
  }

  /** Runs a shell command in a namespace, as an administrator would, and returns its output. */
  public static String shell(NetworkNamespace namespace, String command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("nsenter", "--net=" + namespace.path(), "sh", "-ec", command)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
    return output;
  }

  static Link link(NetworkNamespace namespace, String name) {
    try (NetlinkSocket kernel = NetlinkSocket.open(namespace, Family.ROUTE)) {
      return kernel.query(Links.list()).stream()
          .filter(link -> link.name().equals(name))
          .findFirst()
          .orElseThrow();
    }
  }

  /**
   * Disables IPv6, as in Docker containers. Otherwise bridges would learn MAC addresses from
   * unsolicited IPv6 packets.
   */
  private static void disableIpv6() {
    try {
      Files.writeString(Path.of("/proc/sys/net/ipv6/conf/all/disable_ipv6"), "1");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates a namespace with one device that is attached to a bridge in another namespace. */
  private NetworkNamespace createAttachedNamespace(
      String name, NetworkNamespace at, String bridge, Ipv4 address, @Nullable Ipv4 gateway) {
    NetworkNamespace attached = namespaces.create(name);
    attached.run(Lan::disableIpv6);
    try (NetworkNamespace.Handle handle = attached.open()) {
      int port = link(at, bridge).index();
      int mtu = link(at, bridge).mtu();
      MacAddress macAddress = MacAddress.of(address);
      run(
          at,
          Links.createVethPair(
              "veth-" + name, mtu, port, new Links.VethPeer("eth0", macAddress, handle)));
    }
    Link device = link(attached, "eth0");
    run(attached, Links.setUp(link(attached, "lo")), Links.setUp(device));
    run(attached, InterfaceAddresses.add(new InterfaceAddress(device.index(), address, 24)));
    if (gateway != null) {
      run(attached, InterfaceAddresses.setDefaultRoute(gateway));
    }
    return attached;
  }

  /** A host and its data plane. */
  final class Host implements Closeable {
    final String name;
    final Ipv4 address;
    final NetworkNamespace namespace;
    final KernelDataPlane dataPlane;

    Host(String name, Ipv4 address) throws IOException {
      this.name = name;
      this.address = address;
      namespace = createAttachedNamespace(name, switchNamespace, "br0", address, null);
      Path ignored =
          namespace.call(() -> Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), "1"));
      dataPlane = newDataPlane();
    }

    /** Creates a new data plane, as the agent does after a restart. */
    KernelDataPlane newDataPlane() {
      return newDataPlane(NetworkSupport.loadBalancerMode());
    }

    KernelDataPlane newDataPlane(LoadBalancerMode mode) {
      return newDataPlane(mode, new Nftables());
    }

    KernelDataPlane newDataPlane(LoadBalancerMode mode, Nftables nftables) {
      return new KernelDataPlane(
          namespace,
          directory.resolve("balancers-" + name),
          InetAddress.ofLiteral(address.toString()),
          mode,
          List::of,
          nftables);
    }

    /** Returns one of the namespaces that the data plane has created. */
    NetworkNamespace namespace(String file) {
      return new NetworkNamespace(directory.resolve("balancers-" + name).resolve(file));
    }

    /** Creates the network's bridge, which the Docker Engine normally does. */
    void createBridge(int vni, Ipv4 gateway, int mtu) {
      String bridge = DeviceNames.bridge(vni);
      run(namespace, Links.createBridge(bridge, mtu, MacAddress.forBridge(address)));
      run(
          namespace,
          InterfaceAddresses.add(
              new InterfaceAddress(link(namespace, bridge).index(), gateway, 24)));
    }

    /** Creates the engine's default bridge, and returns the namespace of a container on it. */
    NetworkNamespace startOnDefaultBridge(Ipv4 container) {
      Ipv4 gateway = Cidr.containing(container, 24).first().plus(1);
      run(namespace, Links.createBridge("docker0", 1500, MacAddress.of(gateway)));
      Link bridge = link(namespace, "docker0");
      run(namespace, InterfaceAddresses.add(new InterfaceAddress(bridge.index(), gateway, 24)));
      run(namespace, Links.setUp(bridge));
      return createAttachedNamespace("plain", namespace, "docker0", container, gateway);
    }

    /**
     * Starts a task that responds with its name over TCP and UDP. On a TCP connection, it then
     * echoes all input.
     */
    Task start(String task, int vni, Ipv4 taskAddress) throws IOException {
      Ipv4 gateway = Cidr.containing(taskAddress, 24).first().plus(1);
      NetworkNamespace inside =
          createAttachedNamespace(task, namespace, DeviceNames.bridge(vni), taskAddress, gateway);
      ServerSocket server = inside.call(() -> new ServerSocket(PORT));
      resources.add(server);
      Thread.ofVirtual().start(() -> serve(server, task));
      DatagramSocket datagrams = inside.call(() -> new DatagramSocket(PORT));
      resources.add(datagrams);
      Thread.ofVirtual().start(() -> serve(datagrams, task));
      return new Task(task, taskAddress, inside, server);
    }

    @Override
    public void close() {
      dataPlane.close();
      NamespaceDirectory balancers = new NamespaceDirectory(directory.resolve("balancers-" + name));
      balancers.names().forEach(balancers::remove);
    }
  }

  /** A running task. */
  record Task(String name, Ipv4 address, NetworkNamespace namespace, ServerSocket server) {}

  private static void serve(DatagramSocket server, String name) {
    DatagramPacket packet = new DatagramPacket(new byte[64], 64);
    while (!server.isClosed()) {
      try {
        server.receive(packet);
        packet.setData(name.getBytes(StandardCharsets.US_ASCII));
        server.send(packet);
      } catch (IOException e) {
        return;
      }
    }
  }

  /** Sends a datagram from the socket and returns the name of the task that responds. */
  static String request(DatagramSocket from, Ipv4 address) throws IOException {
    from.setSoTimeout(TIMEOUT_MILLIS);
    InetAddress target = InetAddress.ofLiteral(address.toString());
    from.send(new DatagramPacket(new byte[1], 1, target, PORT));
    DatagramPacket response = new DatagramPacket(new byte[64], 64);
    from.receive(response);
    return new String(response.getData(), 0, response.getLength(), StandardCharsets.US_ASCII);
  }

  private static void serve(ServerSocket server, String name) {
    while (!server.isClosed()) {
      try {
        Socket client = server.accept();
        Thread.ofVirtual().start(() -> echo(client, name));
      } catch (IOException e) {
        return;
      }
    }
  }

  private static void echo(Socket client, String name) {
    try (client) {
      client.getOutputStream().write((name + "\n").getBytes(StandardCharsets.US_ASCII));
      client.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // The client disconnected, which is not an error.
    }
  }

  Host host(String name, String address) throws IOException {
    Host host = new Host(name, Ipv4.parse(address));
    resources.add(host);
    return host;
  }

  /**
   * A TCP connection to a task's echo server. The initial response with the task's name has already
   * been read.
   */
  static final class EchoConnection implements AutoCloseable {
    final String taskName;
    private final Socket socket;

    private EchoConnection(Socket socket) throws IOException {
      this.socket = socket;
      this.taskName = readLine();
    }

    static EchoConnection open(NetworkNamespace from, String address, int port) throws IOException {
      Socket socket =
          from.call(() -> {
            Socket connected = new Socket();
            connected.setSoTimeout(TIMEOUT_MILLIS);
            connected.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
            return connected;
          });
      return new EchoConnection(socket);
    }

    private String readLine() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int next = socket.getInputStream().read(); next != '\n'; ) {
        if (next < 0) {
          throw new IOException("the connection was closed");
        }
        line.append((char) next);
        next = socket.getInputStream().read();
      }
      return line.toString();
    }

    /** Sends a line and returns the echoed line. */
    String echo(String message) throws IOException {
      socket.getOutputStream().write((message + "\n").getBytes(StandardCharsets.US_ASCII));
      return readLine();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  /** Returns whether a TCP connection succeeds within the given time. */
  static boolean connects(NetworkNamespace from, Object address, int port, Duration timeout) {
    return from.call(() -> {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(address.toString(), port), (int) timeout.toMillis());
        return true;
      } catch (IOException e) {
        return false;
      }
    });
  }

  /** Connects to the address and returns the name of the task that responds. */
  static String request(NetworkNamespace from, Object address, int port) throws IOException {
    try (EchoConnection connection = EchoConnection.open(from, address.toString(), port)) {
      return connection.taskName;
    }
  }

  /**
   * Returns the number of SYN retransmissions in the namespace (TCPSynRetrans in
   * /proc/net/netstat). A SYN is retransmitted after one second without a response.
   */
  static int synRetransmits(NetworkNamespace from) throws IOException {
    List<String> lines =
        from.call(() -> Files.readAllLines(Path.of("/proc/thread-self/net/netstat")));
    List<String> names = List.of(lines.get(0).split(" "));
    return Integer.parseInt(lines.get(1).split(" ")[names.indexOf("TCPSynRetrans")]);
  }

  @Override
  public void close() throws IOException {
    for (Closeable resource : resources.reversed()) {
      resource.close();
    }
    namespaces.names().forEach(namespaces::remove);
  }
}
