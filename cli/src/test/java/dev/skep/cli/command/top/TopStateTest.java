package dev.skep.cli.command.top;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.command.base.InteractiveTerminal.Size;
import dev.skep.cli.command.top.Key.Printable;
import dev.skep.cli.command.top.Key.Special;
import dev.skep.cli.command.top.TopScreen.Line;
import dev.skep.cli.command.top.TopScreen.Style;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how key presses change the state of {@code skep top} and how that state is rendered. */
class TopStateTest {
  private static final Size SMALL = new Size(24, 80);
  private static final long MIB = 1 << 20;

  private static final UsageSnapshot SNAPSHOT =
      new UsageSnapshot(
          List.of(
              new Row("node-1", "3", 0.5, 4, 900 * MIB, 8192 * MIB, 10, 20, 0, ""),
              new Row("node-2", "", 0, 0, 0, 0, 0, 0, 0, "node node-2 is down; see skep node ls")),
          List.of(
              service("shop_web", 0.2, 300, 5_000, 0),
              service("shop_db", 0.1, 900, 10, 0),
              service("mail", 0.05, 20, 0, 7)));

  private static Row service(String name, double cpu, long mib, long network, int restarts) {
    return new Row(name, "1/1", cpu, 0, mib * MIB, 0, network, 0, restarts, "");
  }

  private static TopState afterKeys(Object... keys) {
    TopState top = TopState.initial();
    for (Object key : keys) {
      top =
          key instanceof Key special ? top.handleKey(special, SNAPSHOT) : type(top, key.toString());
    }
    return top;
  }

  private static TopState type(TopState top, String text) {
    TopState state = top;
    for (int i = 0; i < text.length(); i++) {
      state = state.handleKey(new Printable(text.charAt(i)), SNAPSHOT);
    }
    return state;
  }

  private static List<String> names(TopState top) {
    return top.services(SNAPSHOT).stream().map(Row::name).toList();
  }

  private static List<String> text(List<Line> lines) {
    return lines.stream().map(Line::text).map(String::stripTrailing).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "c, shop_web, shop_db, mail",
    "m, shop_db, shop_web, mail",
    "n, shop_web, shop_db, mail",
    "r, mail, shop_db, shop_web",
    "a, mail, shop_db, shop_web"
  })
  void changesServiceOrderOnSortKey(String key, String first, String second, String third) {
    assertThat(names(afterKeys(key))).containsExactly(first, second, third);
  }

  @Test
  void startsFilterOnSlashAndClearsItOnEscape() {
    assertThat(names(afterKeys("/SHOPx", Special.BACKSPACE, Special.ENTER)))
        .containsExactly("shop_web", "shop_db");
    assertThat(names(afterKeys("/db", Special.ENTER, "m"))).containsExactly("shop_db");
    assertThat(names(afterKeys("/q"))).as("'q' is filter text here, not the quit key").isEmpty();
    assertThat(afterKeys("/q").quit()).isFalse();
    assertThat(names(afterKeys("/db", Special.ESCAPE))).hasSize(3);
    assertThat(afterKeys("/", Special.BACKSPACE).editingFilter()).isFalse();
  }

  @Test
  void opensAndClosesLogsOfSelectedService() {
    TopState log = afterKeys(Special.DOWN, Special.ENTER);
    assertThat(log.showingLogs()).isTrue();
    assertThat(log.selected()).isEqualTo("shop_db");
    assertThat(log.handleKey(Special.ESCAPE, SNAPSHOT).showingLogs()).isFalse();
    assertThat(log.handleKey(new Printable('q'), SNAPSHOT).quit())
        .as("'q' closes the log view instead of quitting")
        .isFalse();
    assertThat(log.handleKey(Special.INTERRUPT, SNAPSHOT).quit()).isTrue();
    assertThat(afterKeys("l").selected()).isEqualTo("shop_web");
    assertThat(afterKeys("/none", Special.ENTER, "l").showingLogs())
        .as("no service matches the filter")
        .isFalse();
  }

  @Test
  void selectionSurvivesSortingAndStopsAtEndsOfList() {
    TopState down = afterKeys(Special.DOWN, Special.DOWN, Special.DOWN, Special.DOWN);
    assertThat(down.selected()).isEqualTo("mail");
    assertThat(afterKeys(Special.DOWN, "r", Special.UP, Special.UP).selected()).isEqualTo("mail");
  }

  @Test
  void quitsOnQAndIgnoresUnknownKeys() {
    assertThat(afterKeys("q").quit()).isTrue();
    assertThat(afterKeys("x", Special.OTHER).quit()).isFalse();
  }

  @Test
  void showsAllColumnsAtWidth80() {
    assertThat(text(TopScreen.tables(TopState.initial(), SNAPSHOT, "", SMALL)))
        .startsWith(
            "2 nodes, 3 services   cpu 0.50 of 4   memory 900M of 8.0G",
            "",
            "NODE                       TASKS       CPU      MEMORY    IN/S   OUT/S  RESTARTS",
            "node-1                         3    0.50/4   900M/8.0G     10B     20B         0",
            "node-2                    node node-2 is down; see skep node ls",
            "",
            "SERVICE                    TASKS       CPU      MEMORY    IN/S   OUT/S  RESTARTS",
            "shop_web                     1/1      0.20        300M    4.9K      0B         0",
            "shop_db                      1/1      0.10        900M     10B      0B         0",
            "mail                         1/1      0.05         20M      0B      0B         7")
        .endsWith("c cpu  m memory  n network  r restarts  a name  / filter  Enter logs  q quit");
  }

  @ParameterizedTest
  @CsvSource({"24, 80", "50, 200", "10, 30", "3, 10", "1, 1"})
  void outputFitsTerminalOfAnySize(int rows, int columns) {
    Size size = new Size(rows, columns);
    List<String> log = List.of("x".repeat(300), "\u001b[2Jred\ttab\u009b2J", "last");
    for (List<Line> lines :
        List.of(
            TopScreen.tables(TopState.initial(), largeSnapshot(), "", size),
            TopScreen.log(afterKeys("l"), SNAPSHOT, log, size))) {
      assertThat(lines).hasSize(rows);
      assertThat(lines)
          .allMatch(line -> line.text().length() <= columns)
          .noneMatch(line -> line.text().chars().anyMatch(Character::isISOControl));
    }
  }

  private static UsageSnapshot largeSnapshot() {
    List<Row> nodes = new ArrayList<>();
    List<Row> services = new ArrayList<>();
    IntStream.range(0, 100)
        .forEach(i -> {
          nodes.add(new Row("node-%03d".formatted(i), "9", 1, 4, 1, 2, 0, 0, 0, ""));
          services.add(service("service-%03d".formatted(i), 1, 1, 1, 0));
        });
    return new UsageSnapshot(nodes, services);
  }

  @Test
  void keepsSelectedRowVisibleInLongList() {
    TopState top = TopState.initial();
    for (int i = 0; i < 60; i++) {
      top = top.handleKey(Special.DOWN, largeSnapshot());
    }
    List<Line> lines = TopScreen.tables(top, largeSnapshot(), "", SMALL);
    assertThat(text(lines)).contains("… and 95 more");
    assertThat(lines)
        .filteredOn(line -> line.style() == Style.SELECTED)
        .singleElement()
        .satisfies(line -> assertThat(line.text()).startsWith("service-060 "));
  }

  @Test
  void decodesTerminalKeySequences() throws IOException {
    InputStream in =
        new ByteArrayInputStream("c\r\u007f\u0003".getBytes(StandardCharsets.US_ASCII));
    assertThat(List.of(Key.read(in), Key.read(in), Key.read(in), Key.read(in), Key.read(in)))
        .containsExactly(
            new Printable('c'),
            Special.ENTER,
            Special.BACKSPACE,
            Special.INTERRUPT,
            Special.INTERRUPT);
    assertThat(Key.read(input("\u001b[A"))).isEqualTo(Special.UP);
    assertThat(Key.read(input("\u001bOB"))).isEqualTo(Special.DOWN);
    assertThat(Key.read(input("\u001b[5~"))).isEqualTo(Special.OTHER);
    assertThat(Key.read(input("\u001b"))).isEqualTo(Special.ESCAPE);
  }

  private static InputStream input(String keys) {
    return new ByteArrayInputStream(keys.getBytes(StandardCharsets.US_ASCII));
  }
}
