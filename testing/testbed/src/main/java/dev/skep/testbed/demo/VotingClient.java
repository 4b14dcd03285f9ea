package dev.skep.testbed.demo;

import dev.skep.testbed.Host;
import dev.skep.testbed.WebPageClient;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An HTTP client for the pages of {@code examples/voting}, which are reachable through any host.
 */
final class VotingClient {
  private static final Pattern TEXT = Pattern.compile("<p>(.*)</p>");

  private VotingClient() {}

  /** Submits a vote and prints the response. Returns false if the vote was not accepted. */
  static boolean vote(Host host, String choice) {
    WebPageClient page = WebPageClient.of(host, 5000, "/");
    Optional<String> response = page.post("vote=" + choice);
    response.ifPresent(html -> show("-d vote=" + choice + " " + page.url(), extractText(html)));
    return response.isPresent();
  }

  /**
   * Prints the results page if it contains the expected text. Returns true if the text was found.
   */
  static boolean showResultIf(Host host, String expected) {
    WebPageClient page = WebPageClient.of(host, 5001, "/");
    boolean matches =
        page.read().map(VotingClient::extractText).filter(expected::equals).isPresent();
    if (matches) {
      show(page.url(), expected);
    }
    return matches;
  }

  /** Prints the voting page as served by its route. Returns false if the request failed. */
  static boolean showRoutedPage(Host host, Path ca) {
    String[] arguments = {
      "--cacert",
      ca.toString(),
      "--resolve",
      "vote.localhost:443:" + host.address(),
      "https://vote.localhost/"
    };
    ExecResult result = Command.of(List.of("curl", "-sf", "--noproxy", "*"), arguments).run();
    if (result.succeeded()) {
      show(String.join(" ", arguments), extractText(result.stdout()));
    }
    return result.succeeded();
  }

  private static void show(String arguments, String response) {
    System.out.println("\n$ curl " + arguments + "\n" + response);
  }

  /** Extracts the message text from an HTML page. */
  private static String extractText(String html) {
    return TEXT.matcher(html).results().map(match -> match.group(1)).findFirst().orElse("");
  }
}
