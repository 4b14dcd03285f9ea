package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.SyntheticHistory;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the graphs in a real browser, with a week of samples and events. With {@code
 * -Dskep.screenshots=true}, it also saves each page in {@code target/screenshots}.
 */
class DashboardHistoryIT {
  private static final String SHOP =
      """
      services:
        web:
          image: %s
          x-skep: {routes: [{host: shop.test, path: /app, port: 80, tls: none}]}
          deploy: {mode: global, update_config: {monitor: 10ms}}
      """;

  /** Counts the charts that have pixels of a color within some rows. */
  private static final String CHARTS_WITH_COLOR =
      """
      [...document.querySelectorAll('.metric-history canvas')].filter((canvas) => {
        const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d');
        copy.drawImage(canvas, 0, 0);
        return copy.getImageData(0, 0, canvas.width, ROWS).data.some(
          (_, i, data) => i % 4 === 0 && [COLOR].every((part, j) => Math.abs(data[i + j] - part) < 4));
      }).length
      """;

  @Test
  void drawsAWeekWithMarkersAndNamesMissingNodes(@TempDir Path directory) throws Exception {
    Prerequisites.ensureForBrowser();
    InMemoryManager manager = new InMemoryManager(Duration.ofHours(160));
    try (DashboardFixture bed = new DashboardFixture(directory, manager);
        Chromium browser = new Chromium(directory)) {
      Id lost = manager.join("node-3");
      deploy(bed, "shop/web:1", Duration.ofDays(2));
      deploy(bed, "shop/web:2", Duration.ofHours(112).minus(SyntheticHistory.OUTAGE_AGE));
      manager.breakImage("shop/web:bad");
      deploy(bed, "shop/web:bad", Duration.ofHours(5));
      deploy(bed, "shop/web:3", Duration.ofHours(46));
      manager.failNodeUntilDown(lost);
      manager.skipTime(Duration.between(manager.clock().instant(), Instant.now()));
      bed.recordWeek("shop_web", "shop.test/app");
      browser.setViewport(1280, 1100);
      browser.setColorScheme("light");
      browser.open(bed.link());

      browser.evaluate("location.hash = '#/service/shop_web'");
      browser.awaitText("Data from node-3 is missing: the node is down");
      browser.awaitText("0 deployments");
      browser.await(
          "the date of an event",
          "/^\\w+ \\d+ \\d+:/.test(document.querySelector('.timeline time')?.textContent)");
      browser.click("7d");
      browser.awaitText("4 deployments");
      awaitCharts(browser, "a failure marker", "179, 38, 30", 9, 6);
      checkPage(browser, "service");
      assertThat(AccessibilityChecker.violations(browser)).isEmpty();
      hover(browser, 168 - 123);
      browser.await(
          "a gap", "document.querySelector('[aria-label=Memory] b').innerText === 'no data'");
      hover(browser, 168 - 49.5);
      browser.await(
          "the outage",
          "document.querySelector('[aria-label=\"Average latency\"] b').innerText === '420 ms'");

      browser.evaluate("location.hash = '#/routes'");
      browser.await("a link", "document.querySelector('a[href^=\"#/route/\"]')");
      browser.evaluate("document.querySelector('a[href^=\"#/route/\"]').click()");
      browser.await("the route", "document.querySelector('h1')?.innerText === 'shop.test/app'");
      checkPage(browser, "route");

      browser.evaluate("location.hash = '#/node/node-1'");
      browser.awaitText("Engine version");
      checkPage(browser, "node");
      browser.setColorScheme("dark");
      awaitCharts(browser, "a line in dark mode", "240, 173, 82", 140, 5);
      screenshot(browser, "node-dark");

      browser.evaluate("document.querySelector('.table a[href^=\"#/task/\"]').click()");
      browser.await(
          "the task's charts", "document.querySelectorAll('.task-charts canvas').length === 4");
      screenshot(browser, "task");
      assertThat(browser.consoleMessages()).isEmpty();
    }
  }

  private static void deploy(DashboardFixture bed, String image, Duration lifetime) {
    bed.apply("shop", SHOP.formatted(image));
    for (int i = 0; i < 5; i++) {
      bed.manager().skipTime(Duration.ofSeconds(1));
    }
    bed.manager().skipTime(lifetime);
  }

  private static void hover(Chromium browser, double hour) {
    browser.evaluate(
        """
        {
          const area = document.querySelector('.u-over');
          const { left, top, width } = area.getBoundingClientRect();
          area.dispatchEvent(new MouseEvent('mouseenter'));
          area.dispatchEvent(new MouseEvent('mousemove', { clientX: left + width * %s / 168, clientY: top + 9 }));
        }
        """
            .formatted(hour));
  }

  private static void checkPage(Chromium browser, String name) throws IOException {
    for (int width : List.of(390, 1280)) {
      browser.setViewport(width, width < 500 ? 1900 : 1100);
      awaitCharts(browser, "a line", "138, 79, 0", 140, 5);
      awaitCharts(browser, "a deployment marker", "37, 99, 176", 140, 6);
      browser.await(
          "charts that fit",
          "[...document.querySelectorAll('.plot')].every((it) => Math.abs(it.clientWidth - it.firstChild.clientWidth) < 2) && document.documentElement.scrollWidth <= "
              + width);
      screenshot(browser, name + "-" + width);
    }
  }

  private static void awaitCharts(
      Chromium browser, String description, String color, int rows, int count) {
    browser.await(
        description,
        CHARTS_WITH_COLOR.replace("COLOR", color).replace("ROWS", rows + " * devicePixelRatio")
            + " >= "
            + count);
  }

  private static void screenshot(Chromium browser, String name) throws IOException {
    if (Boolean.getBoolean("skep.screenshots")) {
      browser.saveScreenshot(
          Files.createDirectories(Path.of("target/screenshots"))
              .resolve("history-" + name + ".png"));
    }
  }
}
