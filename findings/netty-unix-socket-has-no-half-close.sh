#!/usr/bin/env bash
# Netty fully closes a Unix socket when the peer shuts down its output, even if half-closure is enabled.
#
# Affects Netty 4.2.20 on JDK 25. NioDomainSocketChannel accepts setAllowHalfClosure(true), and isAllowHalfClosure() returns
# true. However, AbstractNioByteChannel, which handles the end of input, checks the setting only for TCP sockets. As a result,
# no response can be sent to a peer that has shut down its output. config().getOption(ALLOW_HALF_CLOSURE) returns null.
#
# Expected: as with TCP, the channel stays open and fires a ChannelInputShutdownEvent.
# Observed: "tcp: open", "unix: closed".
# Requires JDK 25 and Maven. Downloads Netty from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>4.2.20.Final</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannelConfig;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;

class Finding {
  static String fate(ServerSocketChannel server, SocketAddress address, Class<? extends Channel> type)
      throws Exception {
    CompletableFuture<String> fate = new CompletableFuture<>();
    var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    server.bind(address);
    Channel channel =
        new Bootstrap()
            .group(loop)
            .channel(type)
            .handler(new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRegistered(ChannelHandlerContext context) {
                ((DuplexChannelConfig) context.channel().config()).setAllowHalfClosure(true);
              }

              @Override
              public void userEventTriggered(ChannelHandlerContext context, Object event) {
                if (event instanceof ChannelInputShutdownEvent) {
                  fate.complete("open");
                }
              }

              @Override
              public void channelInactive(ChannelHandlerContext context) {
                fate.complete("closed");
              }
            })
            .connect(server.getLocalAddress())
            .sync()
            .channel();
    try (SocketChannel other = server.accept()) {
      other.shutdownOutput();
      return fate.get();
    } finally {
      channel.close().sync();
      loop.shutdownGracefully();
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (var tcp = ServerSocketChannel.open();
        var unix = ServerSocketChannel.open(java.net.StandardProtocolFamily.UNIX)) {
      SocketAddress local = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      System.out.println("tcp: " + fate(tcp, local, NioSocketChannel.class));
      SocketAddress path = UnixDomainSocketAddress.of("socket");
      System.out.println("unix: " + fate(unix, path, NioDomainSocketChannel.class));
    }
    System.exit(0);
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java 2>/dev/null)
echo "$seen"
[ "$seen" = "tcp: open
unix: closed" ]
