package dev.skep.testbed.demo;

import dev.skep.testbed.Host;
import dev.skep.testbed.WebPageClient;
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

  private static void show(String arguments, String response) {
    System.out.println("\n$ curl " + arguments + "\n" + response);
  }

  /** Extracts the message text from an HTML page. */
  private static String extractText(String html) {
    return TEXT.matcher(html).results().map(match -> match.group(1)).findFirst().orElse("");
  }
}
