package dev.skep.server.dockerapi.replay;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replays captures on a range of test bed hosts. The addresses, names, tokens, IDs and versions of
 * the recorded cluster are translated to those of the current one.
 */
final class Replay {
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(90);
  private static final Pattern HOST = Pattern.compile("10\\.76\\.0\\.([123])\\b");
  private static final Pattern NAME = Pattern.compile("\\bnode-00([123])\\b");
  private static final Pattern ID = Pattern.compile("\\b[a-z0-9]{25}\\b");
  private static final Pattern TOKEN = Pattern.compile("SWMTKN-1-[a-z0-9]{50}-([a-z0-9]{25})");

  /** The directory that held the stack files when the captures were recorded. */
  private static final String CAPTURED_FILES_DIRECTORY = "/srv/stacks";

  private static final Pattern UNLOCK_KEY = Pattern.compile("SWMKEY-1-\\S+");

  /** The exit code of the timeout command if it had to end its child. */
  private static final int TIMED_OUT = 124;

  private static final int HOSTS = 3;
  private static final String WORKER_SECRET_PREFIX = "a1dv";
  private static final String WRONG_SECRET = "a".repeat(25);

  private final ReplayTestBed bed;
  private final int hostOffset;
  private final Path files;
  private final Map<String, String> names = new HashMap<>();
  private String unlockKey = "";

  /**
   * Creates a replay that uses the test bed's hosts from the given offset.
   *
   * @param hostOffset the number of test bed hosts to skip
   * @param files the working directory for commands
   */
  Replay(ReplayTestBed bed, int hostOffset, Path files, List<Capture> captures) {
    this.bed = bed;
    this.hostOffset = hostOffset;
    this.files = files;
    captures.stream()
        .flatMap(capture -> capture.exchanges().stream())
        .forEach(exchange -> recordNames(exchange.body()));
  }

  /**
   * Records the name of each captured object ID, so that raw requests can look up the corresponding
   * object by name.
   */
  private void recordNames(Tree response) {
    response.items().forEach(this::recordNames);
    if (response instanceof Mapping object) {
      String name =
          object.mappingOrEmpty("Spec").text("Name")
              + object.mappingOrEmpty("Description").text("Hostname");
      if (!name.isEmpty()) {
        names.put(object.text("ID"), name);
      }
    }
  }

  Path files() {
    return files;
  }

  Host host(int number) {
    return bed.host(hostOffset + number);
  }

  void restartDaemon(int host) throws IOException {
    bed.restartDaemon(host(host));
  }

  /** Returns the unlock key that a command printed last. */
  String unlockKey() {
    return unlockKey;
  }

  private RecordingProxy tap(int number) {
    return bed.tap(hostOffset + number);
  }

  /** Replays a capture and returns the result. */
  CaptureComparator.Outcome run(Capture capture) throws IOException, InterruptedException {
    RecordingProxy tap = tap(capture.host());
    tap.drainExchanges();
    if (capture.isRawRequest()) {
      send(capture.host(), capture.request());
      // Keep only the last exchange, because earlier ones are lookups that translated IDs.
      List<Exchange> exchanges = tap.drainExchanges();
      return new CaptureComparator.Outcome(
          0, "", "", exchanges.subList(exchanges.size() - 1, exchanges.size()));
    }
    // The captures have the same placeholder for the right key and for a wrong one.
    boolean unlocks = capture.exitCode() == 0 && UNLOCK_KEY.matcher(capture.stdin()).find();
    // A command that did not exit during the recording must still be running after a few seconds.
    boolean waits = capture.exitCode() < 0;
    List<String> command = new java.util.ArrayList<>(waits ? List.of("timeout", "5") : List.of());
    command.addAll(capture.command());
    ExecResult result = docker(capture.host(), command, unlocks ? unlockKey : capture.stdin());
    int exitCode = waits && result.exitCode() == TIMED_OUT ? capture.exitCode() : result.exitCode();
    String printed = result.stdout().replace(files.toString(), CAPTURED_FILES_DIRECTORY);
    return new CaptureComparator.Outcome(exitCode, printed, result.stderr(), tap.drainExchanges());
  }

  /** Runs the docker CLI against a host. */
  ExecResult docker(int host, List<String> arguments, String stdin)
      throws IOException, InterruptedException {
    List<String> line = new java.util.ArrayList<>(List.of("env", "-C", files.toString()));
    for (String argument : arguments) {
      line.add(translate(argument));
    }
    ExecResult result =
        Command.of(line)
            .withInput(stdin)
            .withEnvironment(
                Map.of(
                    "DOCKER_HOST", "unix://" + tap(host).path(), "DOCKER_CONFIG", files.toString()))
            .run(COMMAND_TIMEOUT);
    UNLOCK_KEY.matcher(result.stdout()).results().forEach(key -> unlockKey = key.group());
    return result;
  }

  private String translate(String argument) throws IOException {
    String translated =
        HOST.matcher(argument).replaceAll(it -> host(number(it.group(1))).address());
    translated = NAME.matcher(translated).replaceAll(it -> host(number(it.group(1))).name());
    translated = translated.replace(CAPTURED_FILES_DIRECTORY, files.toString());
    Matcher token = TOKEN.matcher(translated);
    if (translated.equals("MANAGER") || translated.equals("WORKER")) {
      return token(translated.equals("WORKER"));
    }
    if (translated.startsWith("HOST")) {
      return translated.replace("HOST", host(firstManager()).address());
    }
    return token.matches() ? token(token.group(1)) : translated;
  }

  private static int number(String digits) {
    return Integer.parseInt(digits);
  }

  /**
   * Returns the current join token: the worker token if the capture used one, and the manager token
   * otherwise.
   */
  private String token(String secret) throws IOException {
    String validToken = token(secret.startsWith(WORKER_SECRET_PREFIX));
    return secret.equals(WRONG_SECRET)
        ? validToken.substring(0, validToken.lastIndexOf('-') + 1) + secret
        : validToken;
  }

  private String token(boolean worker) throws IOException {
    return get(firstManager(), "/swarm").at("JoinTokens").at(worker ? "Worker" : "Manager").text();
  }

  /** Returns the number of the first host that is an active manager, or 1 if there is none. */
  private int firstManager() throws IOException {
    for (int host = 1; host <= HOSTS; host++) {
      if (host(host).isUp() && get(host, "/info").at("Swarm").at("ControlAvailable").isTrue()) {
        return host;
      }
    }
    return 1;
  }

  private Tree get(int host, String path) throws IOException {
    String response = send(host, new Capture.Request("GET", path, "", ""));
    return JsonReader.read(response.substring(response.indexOf("\r\n\r\n")).strip());
  }

  private String send(int host, Capture.Request request) throws IOException {
    String path = path(host, request.path());
    try (var connection = dev.skep.server.engineproxy.RawConnection.connect(tap(host).path())) {
      String type = request.contentType().isEmpty() ? "application/json" : request.contentType();
      byte[] body = request.body().getBytes(StandardCharsets.UTF_8);
      connection
          .send(
              "%s %s HTTP/1.1\r\nHost: d\r\nConnection: close\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n"
                  .formatted(request.method(), path, type, body.length))
          .send(body);
      return connection.readToEnd();
    }
  }

  private String path(int host, String capturedPath) throws IOException {
    if (capturedPath.startsWith("/events", capturedPath.indexOf('/', 1))) {
      long now = Instant.now().getEpochSecond();
      return capturedPath.replaceFirst("\\?.*", "?since=" + (now - 20) + "&until=" + now);
    }
    Matcher id = ID.matcher(capturedPath);
    if (!id.find()) {
      return translate(capturedPath);
    }
    if (capturedPath.contains("/tasks/")) {
      Tree tasks = get(host, "/tasks?filters=%7B%22service%22%3A%5B%22web0%22%5D%7D");
      return capturedPath.replace(id.group(), tasks.items().getFirst().at("ID").text());
    }
    String name = names.getOrDefault(id.group(), id.group());
    String collection = capturedPath.substring(0, capturedPath.indexOf(id.group()));
    Tree object = get(host, collection + translate(name));
    String path = capturedPath.replace(id.group(), object.at("ID").text());
    // Version 1 is left unchanged, because it simulates a client with a stale version.
    return path.endsWith("version=1")
        ? path
        : path.replaceFirst("version=\\d+", "version=" + object.at("Version").at("Index").text());
  }
}
