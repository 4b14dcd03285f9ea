package dev.skep.server.dashboard;

import dev.skep.api.wire.json.Tree;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks a page for accessibility violations with axe-core, which is downloaded from npm on first
 * use.
 */
final class AccessibilityChecker {
  private static final String VERSION = "4.10.3";
  private static final Path DIRECTORY = Path.of("target/axe-core");

  private AccessibilityChecker() {}

  /** Returns the serious and critical violations, each with the affected elements. */
  static List<String> violations(Chromium browser) throws IOException {
    return violations(browser, "");
  }

  /** Returns only the serious and critical color contrast violations. */
  static List<String> contrastViolations(Chromium browser) throws IOException {
    return violations(browser, ", runOnly: ['color-contrast']");
  }

  private static List<String> violations(Chromium browser, String rules) throws IOException {
    if (!browser.evaluate("'axe' in window").isTrue()) {
      browser.evaluate(Files.readString(axeScript()));
    }
    Tree found =
        browser.evaluate(
            "axe.run(document, {resultTypes: ['violations']"
                + rules
                + "}).then(it => it.violations"
                + ".filter(it => ['serious', 'critical'].includes(it.impact))"
                + ".map(it => `${it.help}: ${it.nodes.map(node => node.html).slice(0, 3)}`))");
    return found.strings();
  }

  private static Path axeScript() throws IOException {
    Path axeScript = DIRECTORY.resolve("package/axe.min.js");
    if (!Files.exists(axeScript)) {
      Files.createDirectories(DIRECTORY);
      Command.of(
              "npm",
              "pack",
              "--silent",
              "--pack-destination",
              DIRECTORY.toString(),
              "axe-core@" + VERSION)
          .run()
          .orThrow();
      Path archive = DIRECTORY.resolve("axe-core-" + VERSION + ".tgz");
      Command.of("tar", "-xzf", archive.toString(), "-C", DIRECTORY.toString()).run().orThrow();
    }
    return axeScript;
  }
}
