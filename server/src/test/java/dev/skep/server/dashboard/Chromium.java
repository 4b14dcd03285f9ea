package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/** A page in a headless Chromium browser, controlled through the DevTools protocol. */
public final class Chromium implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * The error that the browser reports when it aborts a page load because the host's network
   * interfaces have changed.
   */
  private static final String NETWORK_CHANGED_ERROR = "ERR_NETWORK_CHANGED";

  /**
   * A shell wrapper that kills the browser when its standard input is closed, so that the browser
   * never outlives the test process.
   */
  private static final String KILL_ON_EXIT_WRAPPER =
      "\"$@\" < /dev/null & browser=$!; cat > /dev/null; kill $browser; wait $browser";

  private final Process process;
  private final HttpClient http = HttpClient.newHttpClient();
  private final WebSocket page;
  private final AtomicInteger calls = new AtomicInteger();
  private final Map<Long, CompletableFuture<Tree>> responses = new ConcurrentHashMap<>();

  private final List<String> console = new CopyOnWriteArrayList<>();

  public Chromium(Path directory) throws IOException, InterruptedException {
    Path profile = directory.resolve("profile");
    ProcessBuilder browser =
        new ProcessBuilder(
                "sh",
                "-c",
                KILL_ON_EXIT_WRAPPER,
                "sh",
                "chromium",
                "--headless=new",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("chromium.log").toFile());
    // Chromium leaves files behind in its temporary directory.
    browser.environment().put("TMPDIR", directory.toString());
    process = browser.start();
    try {
      page = connect(profile);
      for (String domain : List.of("Page", "Runtime", "Log")) {
        call(domain + ".enable", Map.of());
      }
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      stopBrowser();
      throw e;
    }
  }

  private WebSocket connect(Path profile) throws IOException, InterruptedException {
    Path port = profile.resolve("DevToolsActivePort");
    Awaitility.await("the browser")
        .atMost(TIMEOUT)
        .until(() -> Files.exists(port) && !Files.readString(port).isBlank());
    URI targets = URI.create("http://127.0.0.1:" + Files.readAllLines(port).getFirst() + "/json");
    String pages =
        http.send(HttpRequest.newBuilder(targets).build(), HttpResponse.BodyHandlers.ofString())
            .body();
    String address =
        JsonReader.read(pages).items().stream()
            .filter(target -> target.at("type").text().equals("page"))
            .findFirst()
            .orElseThrow()
            .at("webSocketDebuggerUrl")
            .text();
    return http.newWebSocketBuilder().buildAsync(URI.create(address), new Listener()).join();
  }

  private final class Listener implements WebSocket.Listener {
    private final StringBuilder message = new StringBuilder();

    @Override
    public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
      message.append(part);
      if (last) {
        onMessage(JsonReader.read(message.toString()));
        message.setLength(0);
      }
      return WebSocket.Listener.super.onText(socket, part, last);
    }
  }

  private void onMessage(Tree message) {
    Tree parameters = message.at("params");
    switch (message.at("method").text()) {
      case "Runtime.consoleAPICalled" -> console.add(JsonWriter.compact(parameters.at("args")));
      case "Runtime.exceptionThrown" ->
          console.add(JsonWriter.compact(parameters.at("exceptionDetails")));
      case "Log.entryAdded" ->
          console.add(
              parameters.at("entry").at("text").text()
                  + " "
                  + parameters.at("entry").at("url").text());
      case "" ->
          Objects.requireNonNull(responses.remove(message.at("id").number())).complete(message);
      default -> {
        // Other events are ignored.
      }
    }
  }

  /** Discards expected console messages that contain the given text. */
  void discardConsoleMessages(String text) {
    console.removeIf(it -> it.contains(text));
  }

  private Tree call(String method, Map<String, Tree> parameters) {
    long id = calls.incrementAndGet();
    CompletableFuture<Tree> response = new CompletableFuture<>();
    responses.put(id, response);
    Tree message =
        Tree.of(
            Map.of("id", Tree.of(id), "method", Tree.of(method), "params", Tree.of(parameters)));
    page.sendText(JsonWriter.compact(message), true).join();
    Tree result = response.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    assertThat(result.at("error").isPresent()).as(JsonWriter.compact(result)).isFalse();
    return result.at("result");
  }

  /** Accepts every server certificate, like a user who confirms the browser's warning. */
  public void ignoreCertificateErrors() {
    call("Security.setIgnoreCertificateErrors", Map.of("ignore", Tree.of(true)));
  }

  /** Opens the dashboard and waits until it has rendered a view. */
  public void open(String address) {
    navigate(address);
    awaitPage("the page", "document.querySelector('main h1')");
  }

  /**
   * Waits until a condition is true in a page that is loading. The page is reloaded if Chromium
   * aborts one of its requests because another test has changed the host's network.
   */
  public void awaitPage(String description, String condition) {
    // Chromium rejects a reload during a navigation, so it stays due until it is accepted.
    AtomicBoolean reloadDue = new AtomicBoolean();
    Awaitility.await(description)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptionsMatching(error ->
            isCausedByNavigation(error)
                || String.valueOf(error.getMessage()).contains("Not attached to an active page"))
        .until(() -> {
          if (console.removeIf(it -> it.contains(NETWORK_CHANGED_ERROR)) || reloadDue.get()) {
            reloadDue.set(true);
            call("Page.reload", Map.of());
            reloadDue.set(false);
          }
          return evaluate("Boolean(" + condition + ")").isTrue();
        });
  }

  /** Returns the console messages, except those caused by network changes on the host. */
  List<String> consoleMessages() {
    return console.stream().filter(it -> !it.contains(NETWORK_CHANGED_ERROR)).toList();
  }

  /** Evaluates a JavaScript expression in the page and returns its value. Promises are awaited. */
  public Tree evaluate(String expression) {
    Tree result =
        call(
            "Runtime.evaluate",
            Map.of(
                "expression", Tree.of(expression),
                "awaitPromise", Tree.of(true),
                "returnByValue", Tree.of(true),
                "userGesture", Tree.of(true)));
    assertThat(result.at("exceptionDetails").isPresent())
        .as(() -> expression + ": " + JsonWriter.compact(result.at("exceptionDetails")))
        .isFalse();
    return result.at("result").at("value");
  }

  /** Waits until a JavaScript condition is true in the page. */
  void await(String description, String condition) {
    Awaitility.await(description)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .ignoreExceptionsMatching(Chromium::isCausedByNavigation)
        .until(() -> evaluate("Boolean(" + condition + ")").isTrue());
  }

  /** An evaluation fails if the page is replaced while it runs. */
  private static boolean isCausedByNavigation(Throwable failure) {
    return String.valueOf(failure.getMessage())
        .matches("(?s).*(context was destroyed|Cannot find .*context|target navigated).*");
  }

  /** Waits until the given text is visible. */
  public void awaitText(String text) {
    await(text, "document.body?.innerText.includes(" + quoted(text) + ")");
  }

  /** Clicks the button or link with the given text. */
  void click(String text) {
    String found =
        "[...document.querySelectorAll('main button, main a')].find(it =>"
            + " it.textContent.trim() === "
            + quoted(text)
            + ")";
    await(text, found);
    evaluate(found + ".click()");
  }

  /** Clicks the primary button of the current dialog or form. */
  void confirm() {
    String button = "document.querySelector('main button.primary:enabled')";
    await("the primary button to be enabled", button);
    evaluate(button + ".click()");
  }

  /**
   * Sets the value of the field that matches a selector, and fires an input event as typing would.
   */
  void fill(String field, String text) {
    evaluate(
        "(() => { const field = document.querySelector(%s); field.value = %s;"
                .formatted(quoted(field), quoted(text))
            + " field.dispatchEvent(new Event('input', {bubbles: true})) })()");
  }

  private static String quoted(String text) {
    return JsonWriter.compact(Tree.of(text));
  }

  /** Sends keystrokes to the focused element. */
  void type(String text) {
    for (String key : text.split("")) {
      boolean enter = key.equals("\n");
      Map<String, Tree> pressed =
          Map.of(
              "type", Tree.of("keyDown"),
              "key", Tree.of(enter ? "Enter" : key),
              "text", Tree.of(enter ? "\r" : key));
      call("Input.dispatchKeyEvent", pressed);
      call(
          "Input.dispatchKeyEvent",
          Map.of("type", Tree.of("keyUp"), "key", Tree.of(enter ? "Enter" : key)));
    }
  }

  void setViewport(int width, int height) {
    call(
        "Emulation.setDeviceMetricsOverride",
        Map.of(
            "width", Tree.of(width),
            "height", Tree.of(height),
            "deviceScaleFactor", Tree.of(1),
            "mobile", Tree.of(width < 600)));
  }

  void setColorScheme(String scheme) {
    Tree colorScheme = feature("prefers-color-scheme", scheme);
    Tree reducedMotion = feature("prefers-reduced-motion", "reduce");
    call(
        "Emulation.setEmulatedMedia",
        Map.of("features", Tree.of(List.of(colorScheme, reducedMotion))));
  }

  private static Tree feature(String name, String value) {
    return Tree.of(Map.of("name", Tree.of(name), "value", Tree.of(value)));
  }

  /** Returns the CPU time that the page's main thread has used so far, in seconds. */
  double cpuSeconds() {
    call("Performance.enable", Map.of("timeDomain", Tree.of("threadTicks")));
    return call("Performance.getMetrics", Map.of()).at("metrics").items().stream()
        .filter(each -> each.at("name").text().equals("TaskDuration"))
        .mapToDouble(each -> Double.parseDouble(each.at("value").text()))
        .sum();
  }

  void saveScreenshot(Path file) throws IOException {
    Tree shot = call("Page.captureScreenshot", Map.of("format", Tree.of("png")));
    Files.write(file, Base64.getDecoder().decode(shot.at("data").text()));
  }

  @Override
  public void close() throws IOException {
    page.abort();
    http.close();
    stopBrowser();
  }

  private void stopBrowser() throws IOException {
    process.getOutputStream().close();
    process.onExit().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  /** Starts to load any page. */
  public void navigate(String address) {
    call("Page.navigate", Map.of("url", Tree.of(address)));
  }
}
