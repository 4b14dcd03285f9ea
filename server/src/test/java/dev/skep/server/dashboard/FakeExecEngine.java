package dev.skep.server.dashboard;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A fake engine that implements only the exec API. It runs a real shell in a real terminal on the
 * local host.
 */
final class FakeExecEngine implements AutoCloseable {
  private static final Pattern LENGTH = Pattern.compile("(?i)content-length: *(\\d+)");
  private static final Pattern SIZE = Pattern.compile("\\[(\\d+),(\\d+)]");

  /** The requests received so far, in order. */
  final List<String> requests = new CopyOnWriteArrayList<>();

  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private volatile @Nullable Process shell;

  FakeExecEngine() throws IOException {
    Thread.startVirtualThread(() -> {
      while (!server.isClosed()) {
        try {
          Socket client = server.accept();
          Thread.startVirtualThread(() -> handle(client));
        } catch (IOException e) {
          return; // The server socket was closed.
        }
      }
    });
  }

  String address() {
    return "tcp://127.0.0.1:" + server.getLocalPort();
  }

  boolean isShellRunning() {
    Process running = shell;
    return running != null && running.isAlive();
  }

  private void handle(Socket client) {
    try (client) {
      InputStream in = new BufferedInputStream(client.getInputStream());
      StringBuilder head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        head.append((char) in.read());
      }
      Matcher length = LENGTH.matcher(head);
      byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
      String line = head.substring(0, head.indexOf(" HTTP/"));
      requests.add(line + " " + new String(body, StandardCharsets.UTF_8));
      if (line.endsWith("/start")) {
        run(client, in, new String(body, StandardCharsets.UTF_8));
      } else {
        sendJson(client.getOutputStream(), line.endsWith("/json") ? state() : "{\"Id\":\"e1\"}");
      }
    } catch (IOException e) {
      return; // The client has disconnected.
    }
  }

  private String state() {
    Process process = shell;
    return process == null || process.isAlive()
        ? "{\"Running\":true}"
        : "{\"Running\":false,\"ExitCode\":%d}".formatted(process.exitValue());
  }

  private static void sendJson(OutputStream out, String json) throws IOException {
    String head = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n";
    out.write((head.formatted(json.length()) + json).getBytes(StandardCharsets.UTF_8));
  }

  private void run(Socket client, InputStream in, String body) throws IOException {
    Matcher size = SIZE.matcher(body);
    String command =
        size.find()
            ? "stty rows %s cols %s; exec sh".formatted(size.group(1), size.group(2))
            : "exit 99";
    // Reset the signal handlers, because a background process ignores Ctrl-C and its children would
    // inherit that.
    ProcessBuilder builder =
        new ProcessBuilder("env", "--default-signal", "script", "-qefc", command, "/dev/null");
    builder.environment().put("TERM", "xterm");
    Process started = builder.redirectErrorStream(true).start();
    shell = started;
    OutputStream out = client.getOutputStream();
    out.write("HTTP/1.1 101 UPGRADED\r\nUpgrade: tcp\r\n\r\n".getBytes(StandardCharsets.UTF_8));
    Thread.startVirtualThread(() -> {
      byte[] buffer = new byte[1024];
      try (OutputStream stdin = started.getOutputStream()) {
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          stdin.write(buffer, 0, count);
          stdin.flush();
        }
      } catch (IOException e) {
        return; // The shell has exited.
      }
    });
    started.getInputStream().transferTo(out);
  }

  @Override
  public void close() throws IOException {
    server.close();
    Process running = shell;
    if (running != null) {
      running.destroyForcibly();
    }
  }
}
