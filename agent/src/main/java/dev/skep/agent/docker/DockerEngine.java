package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_MULT_CHOICE;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.tree.Tree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The connection to a Docker Engine; its errors become {@link RuntimeFailure}s. */
final class DockerEngine implements AutoCloseable {
  /** More than the agent's tasks and pulls at a time, so that no call waits for a connection. */
  private static final int MAX_CONNECTIONS = 32;

  /** A living engine answers a ping in a millisecond. */
  private static final Duration PING_LIMIT = Duration.ofSeconds(5);

  private static final String START = "start the Docker Engine";

  private final String host;
  private final Limits limits;
  private final DockerHttpClient http;

  /**
   * How long the engine may take.
   *
   * @param question to tell what it knows
   * @param work to change something; copying an image's files into a new volume takes minutes
   */
  record Limits(Duration question, Duration work) {
    /** Far above what a living engine needs. */
    static Limits generous() {
      return new Limits(Duration.ofSeconds(30), Duration.ofMinutes(5));
    }
  }

  /**
   * A connection that is made when it is first used.
   *
   * @param host the engine's address, for example {@code unix:///var/run/docker.sock}
   */
  DockerEngine(String host, Limits limits) {
    this.host = host;
    this.limits = limits;
    this.http =
        new ZerodepDockerHttpClient.Builder()
            .dockerHost(URI.create(host))
            .maxConnections(MAX_CONNECTIONS)
            .build();
  }

  /** Asks the engine what it knows. */
  Tree ask(EngineRequest request) throws RuntimeFailure {
    return call(limits.question(), () -> EngineAnswer.json(send(request)));
  }

  /** Asks the engine about one thing; empty if it has no such thing. */
  Optional<Tree> find(EngineRequest request) throws RuntimeFailure {
    try {
      return Optional.of(ask(request));
    } catch (RuntimeFailure.Refused e) {
      if (EngineRefusal.statusOf(e) != HTTP_NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Lets the engine make something, and returns its id. */
  String create(EngineRequest request) throws RuntimeFailure {
    return call(limits.work(), () -> EngineAnswer.json(send(request))).at("Id").text();
  }

  /**
   * Lets the engine change something.
   *
   * @param harmless HTTP statuses which say that there was nothing to do
   */
  void run(EngineRequest request, int... harmless) throws RuntimeFailure {
    try {
      call(limits.work(), () -> send(request));
    } catch (RuntimeFailure.Refused e) {
      if (IntStream.of(harmless).noneMatch(status -> status == EngineRefusal.statusOf(e))) {
        throw e;
      }
    }
  }

  /**
   * Lets the engine work for as long as it tells of progress.
   *
   * @param silence how long there may be none
   * @param progress called with each report, in another thread
   * @return whether it ended; false if it stood still and was called off
   */
  boolean runWithProgress(EngineRequest request, Duration silence, Consumer<Tree> progress)
      throws RuntimeFailure, InterruptedException {
    AtomicLong deadline = new AtomicLong(System.nanoTime() + silence.toNanos());
    Consumer<Tree> heard =
        report -> {
          deadline.set(System.nanoTime() + silence.toNanos());
          progress.accept(report);
        };
    FutureTask<Boolean> ended =
        begin(() -> {
          follow(request, () -> {}, heard);
          return true;
        });
    try {
      for (long left = silence.toNanos(); left > 0; left = deadline.get() - System.nanoTime()) {
        try {
          return ended.get(left, TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
          // Progress may have moved the deadline.
        }
      }
      return false;
    } catch (ExecutionException e) {
      throw failure(e);
    } finally {
      ended.cancel(true);
    }
  }

  /**
   * Reads a stream of objects until it ends or the calling thread is interrupted. That has to be a
   * virtual one: others go on reading from TCP.
   *
   * @param opened called when the engine has taken the request
   * @throws IOException if the engine is away or refuses, or the stream breaks
   */
  void follow(EngineRequest request, Runnable opened, Consumer<Tree> each) throws IOException {
    try (DockerHttpClient.Response response = open(request)) {
      opened.run();
      EngineAnswer.objects(response.getBody(), each);
    }
  }

  private String send(EngineRequest request) throws IOException {
    try (DockerHttpClient.Response response = open(request)) {
      return EngineAnswer.text(response.getBody());
    }
  }

  /** Callers close the response and never its body, which would first be read to its end. */
  private DockerHttpClient.Response open(EngineRequest request) throws IOException {
    var sent = DockerHttpClient.Request.builder().method(request.method()).path(request.target());
    if (!request.login().isEmpty()) {
      sent.putHeader("X-Registry-Auth", request.login());
    }
    if (!request.body().isEmpty()) {
      sent.putHeader("Content-Type", "application/json")
          .bodyBytes(request.body().getBytes(StandardCharsets.UTF_8));
    }
    DockerHttpClient.Response response;
    try {
      response = http.execute(sent.build());
    } catch (RuntimeException e) {
      if (e.getCause() instanceof IOException wrapped) {
        throw wrapped;
      }
      throw e;
    }
    if (response.getStatusCode() < HTTP_MULT_CHOICE) {
      return response;
    }
    try (response) {
      throw new EngineRefusal(response.getStatusCode(), EngineAnswer.text(response.getBody()));
    }
  }

  private <T> T call(Duration limit, Callable<T> call) throws RuntimeFailure {
    FutureTask<T> answer = begin(call);
    try {
      return answer.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw failure(e);
    } catch (TimeoutException e) {
      throw unavailable("no answer within " + limit.toSeconds() + " s; see its log", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted", e);
    } finally {
      answer.cancel(true);
    }
  }

  /**
   * Makes a call in a thread of its own, because the transport's timeouts have no effect on Unix
   * sockets, while an interrupt ends a read at once.
   */
  private static <T> FutureTask<T> begin(Callable<T> call) {
    FutureTask<T> answer = new FutureTask<>(call);
    Thread.ofVirtual().name("engine-call").start(answer);
    return answer;
  }

  /**
   * What a failed call means. An engine that is going down fails requests with whatever broke
   * first, so an internal error counts only if the engine is there afterwards.
   *
   * @throws RuntimeException if the fault is neither the engine's nor the connection's
   */
  private RuntimeFailure failure(ExecutionException failed) {
    return switch (failed.getCause()) {
      case EngineRefusal e ->
          e.isInternal() && !answers()
              ? unavailable(START, e)
              : new RuntimeFailure.Refused(String.valueOf(e.getMessage()), e);
      case ProtocolException e ->
          unavailable("its answer cannot be read (" + e.getMessage() + "); see its log", e);
      case IOException e when isDenial(e) ->
          unavailable("permission denied; run skepd as root or in the socket's group", e);
      case IOException e -> unavailable(START, e);
      case RuntimeException e -> throw e;
      case null, default -> throw new IllegalStateException("a call of the engine failed", failed);
    };
  }

  private boolean answers() {
    try {
      return call(PING_LIMIT, this::ping);
    } catch (RuntimeFailure e) {
      return false;
    }
  }

  /** It throws nothing, or an internal error would lead to one ping after another. */
  private boolean ping() {
    try {
      send(EngineRequest.get("/_ping"));
      return true;
    } catch (IOException | RuntimeException e) {
      return false;
    }
  }

  private RuntimeFailure.Unavailable unavailable(String why, Exception cause) {
    return new RuntimeFailure.Unavailable("engine unavailable at " + host + ": " + why, cause);
  }

  private static boolean isDenial(IOException e) {
    return e instanceof AccessDeniedException
        || String.valueOf(e.getMessage()).contains("Permission denied");
  }

  @Override
  public void close() {
    try {
      http.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
