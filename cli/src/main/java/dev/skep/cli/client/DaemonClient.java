package dev.skep.cli.client;

import dev.skep.api.http.DaemonInfo;
import dev.skep.api.http.ErrorBody;
import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.Records;
import dev.skep.api.tree.Scalar;
import dev.skep.api.tree.Tree;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A daemon behind its socket. All methods fail with a {@link DaemonException}. */
public final class DaemonClient {
  /** Where the routes of the native API begin. */
  private static final String PREFIX = "/skep/v1";

  /** Joining may take 20 s and a write during an election some more; nothing takes longer. */
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** A manager that has just started is asked again, as long as others wait for an election. */
  private static final int TRIES_WHILE_LOADING = 80;

  private static final Duration PAUSE_WHILE_LOADING = Duration.ofMillis(100);

  /** For a question that a manager can answer out of its memory. */
  private static final Duration BRIEFLY = Duration.ofSeconds(2);

  private static final int FIRST_ERROR = 400;

  private final Path socket;
  private final Way way;
  private final Runnable pause;

  public DaemonClient(Path socket) {
    this(socket, new SocketWay(socket, PATIENCE), DaemonClient::pauseWhileLoading);
  }

  /**
   * A daemon with another way to let time pass.
   *
   * @param pause between two questions to a manager that is still loading
   */
  DaemonClient(Path socket, Runnable pause) {
    this(socket, new SocketWay(socket, PATIENCE), pause);
  }

  private DaemonClient(Path socket, Way way, Runnable pause) {
    this.socket = socket;
    this.way = way;
    this.pause = pause;
  }

  /**
   * The same cluster for those who stay for long. While this daemon is a manager that does not
   * serve, their requests go to another manager, with the certificate of this node, if the user may
   * read that: only root may. What is about this very node would then be about that of the other
   * manager.
   */
  public DaemonClient ofCluster(InstantSource clock) {
    DaemonClient own =
        new DaemonClient(socket, new SocketWay(socket, BRIEFLY), DaemonClient::pauseWhileLoading);
    Way anyManager =
        new ClusterWay(way, own::serves, () -> ManagerWay.toOthers(socket, PATIENCE), clock);
    return new DaemonClient(socket, anyManager, pause);
  }

  /**
   * The same daemon, asked over one connection for as long as that lasts, or until {@link #hangUp}.
   */
  public DaemonClient overOneConnection() {
    return new DaemonClient(socket, new KeptWay(way), pause);
  }

  /** Closes the connection that is kept for the next request, if there is one. */
  public void hangUp() {
    way.hangUp();
  }

  private boolean serves() {
    try {
      return get("/info", DaemonInfo.class).controlAvailable();
    } catch (DaemonException e) {
      return false;
    }
  }

  private static void pauseWhileLoading() {
    LockSupport.parkNanos(PAUSE_WHILE_LOADING.toNanos());
  }

  /** Where the daemon is. */
  public Path socket() {
    return socket;
  }

  /** The path of a service, by its name or id. */
  public static String service(String reference) {
    return "/services/" + part(reference);
  }

  /** The path of a stack. */
  public static String stack(String name) {
    return "/stacks/" + part(name);
  }

  /** A part of a path, with whatever a path may not hold escaped. */
  public static String part(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** What is at a path. */
  public Tree get(String path) {
    return request("GET", path, null);
  }

  /** The record at a path. */
  public <T extends Record> T get(String path, Class<T> type) {
    return Records.read(get(path), type);
  }

  /** The records at a path. */
  public <T extends Record> List<T> list(String path, Class<T> type) {
    return Records.readAll(get(path), type);
  }

  /** Asks for something that needs no further words. */
  public Tree post(String path) {
    return request("POST", path, null);
  }

  /** Sends a record. */
  public Tree post(String path, Record body) {
    return request("POST", path, body);
  }

  /** Sends a record and reads the answer as one. */
  public <T extends Record> T post(String path, Record body, Class<T> type) {
    return Records.read(post(path, body), type);
  }

  /** Changes what is at a path. */
  public Tree patch(String path, Record body) {
    return request("PATCH", path, body);
  }

  /** Removes what is at a path. */
  public Tree delete(String path) {
    return request("DELETE", path, null);
  }

  /** Opens a stream of events. */
  public EventStream events(String path) {
    return onceLoaded(() -> follow(path));
  }

  /**
   * Opens a connection on which both sides speak after the daemon's answer.
   *
   * @param body of the request
   */
  public Conversation converse(String path, Tree body) {
    return open(
        channel -> HttpCall.upgrade(channel, PREFIX + path, body),
        (channel, answer) -> {
          channel.beUnhurried();
          return new Conversation(channel, answer.body());
        });
  }

  /**
   * Sends the head of a request that somebody else wrote. The answer comes as it is, with its head.
   */
  public Conversation converse(byte[] head) {
    DaemonChannel channel = way.connect();
    try {
      channel.send(head);
      channel.beUnhurried();
      return new Conversation(channel, channel);
    } catch (IOException e) {
      channel.hangUp();
      throw broken(e);
    }
  }

  /** Whether there is something at a path. Fails if that cannot be told now. */
  public boolean has(String path) {
    try (DaemonChannel channel = way.connect()) {
      int status = HttpCall.ask(channel, "HEAD", PREFIX + path, null).status();
      if (status == DaemonException.UNAVAILABLE) {
        throw DaemonException.unreachable(
            way.end() + " cannot tell now what is there: try again in some seconds");
      }
      return status < FIRST_ERROR;
    } catch (IOException e) {
      throw broken(e);
    }
  }

  /** What is at a path, as bytes; to be closed. */
  public InputStream read(String path) {
    return open(
        channel -> HttpCall.ask(channel, "GET", PREFIX + path, null),
        (channel, answer) -> new Content(channel, answer.body()));
  }

  /** Sends bytes to a path, as many as there are. */
  public void write(String path, InputStream content) throws IOException {
    try (DaemonChannel channel = way.connect()) {
      HttpAnswer answer = HttpCall.upload(channel, PREFIX + path, content);
      if (answer.status() >= FIRST_ERROR) {
        throw DaemonException.of(answer.status(), answer.text());
      }
    }
  }

  private Tree request(String method, String path, @Nullable Record body) {
    return onceLoaded(() -> ask(method, path, body));
  }

  /** A manager that is still loading has done nothing, so that any request may be repeated. */
  private <T> T onceLoaded(Supplier<T> question) {
    for (int tries = 1; tries < TRIES_WHILE_LOADING; tries++) {
      try {
        return question.get();
      } catch (DaemonException e) {
        if (!e.is(ErrorBody.LOADING)) {
          throw e;
        }
        pause.run();
      }
    }
    return question.get();
  }

  private EventStream follow(String path) {
    return open(channel -> HttpCall.ask(channel, "GET", PREFIX + path, null), EventStream::new);
  }

  private interface Question {
    HttpAnswer ask(DaemonChannel channel) throws IOException;
  }

  private interface Reader<T> {
    T of(DaemonChannel channel, HttpAnswer answer) throws IOException;
  }

  /** Leaves the connection to who reads the answer, unless it is a refusal. */
  private <T> T open(Question question, Reader<T> reader) {
    DaemonChannel channel = way.connect();
    try {
      HttpAnswer answer = question.ask(channel);
      if (answer.status() >= FIRST_ERROR) {
        throw DaemonException.of(answer.status(), answer.text());
      }
      return reader.of(channel, answer);
    } catch (IOException e) {
      channel.hangUp();
      throw broken(e);
    } catch (DaemonException e) {
      channel.hangUp();
      throw e;
    }
  }

  private Tree ask(String method, String path, @Nullable Record body) {
    DaemonChannel channel = way.connect();
    boolean kept = false;
    try {
      HttpAnswer answer =
          HttpCall.askAndStay(
              channel, method, PREFIX + path, body == null ? null : Records.write(body));
      String text = answer.text();
      if (answer.status() >= FIRST_ERROR) {
        throw DaemonException.of(answer.status(), text);
      }
      kept = answer.leavesConnectionOpen() && way.keeps(channel);
      return text.isBlank() ? Scalar.NOTHING : JsonReader.read(text);
    } catch (IOException e) {
      throw broken(e);
    } catch (IllegalArgumentException e) {
      throw DaemonException.unreachable(way.end() + " answered " + e.getMessage());
    } finally {
      if (!kept) {
        channel.hangUp();
      }
    }
  }

  private DaemonException broken(IOException e) {
    return DaemonException.unreachable(
        "the connection to " + way.end() + " broke: " + e.getMessage());
  }

  /** The body of an answer, which takes the connection with it. */
  private static final class Content extends FilterInputStream {
    private final DaemonChannel channel;

    Content(DaemonChannel channel, InputStream body) {
      super(body);
      this.channel = channel;
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
