package dev.skep.net.guest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.testbed.QemuGuest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs network tests in a QEMU guest whose kernel supports IPVS and SCTP, which the local kernel
 * may not. The guest reports the result of each test. Set {@code -Dskep.guest.all=true} to run all
 * tests, which takes several minutes.
 */
class GuestIT {
  private static final String IPVS = "dev.skep.net.overlay.IpvsIT";
  private static final String ANY_KERNEL = "dev.skep.net.overlay.KernelDataPlaneIT";
  private static final String ENCRYPTION = "dev.skep.net.overlay.EncryptionIT";
  private static final List<String> ALL_TESTS =
      List.of(
          IPVS,
          ANY_KERNEL,
          ENCRYPTION,
          "dev.skep.net.overlay.IsolationIT",
          "dev.skep.net.overlay.PublishedFlowsIT",
          "dev.skep.net.overlay.NetworkSupportIT#reportsNoProblemsAndRemovesProbeDevices");

  /** The default test selection, which is small because emulation is slow. */
  private static final List<String> DEFAULT_TESTS =
      List.of(IPVS, ANY_KERNEL + "#publishedPortIsReachableOnEveryAddressOfEveryHost");

  /** Timeout for the guest run, long enough for a heavily loaded machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final Duration ALL_TESTS_TIMEOUT = Duration.ofMinutes(30);
  private static final int MAX_RETAINED_LINES = 40;

  private final Deque<String> printed = new ArrayDeque<>();
  private int results;

  @TestFactory
  Stream<DynamicTest> runsNetworkTestsOnIpvsKernel() {
    assumeTrue(QemuGuest.isSupported(), "the QEMU guest requires root, x86-64 and Debian packages");
    boolean all = Boolean.getBoolean("skep.guest.all");
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                GuestTestRunner.class.getName()));
    arguments.addAll(all ? ALL_TESTS : DEFAULT_TESTS);
    QemuGuest.Instance run =
        QemuGuest.prepare(Path.of("target/guest"))
            .run(
                all ? ALL_TESTS_TIMEOUT : TIMEOUT,
                System.getProperty("java.class.path"),
                arguments);
    Stream<DynamicTest> tests = run.lines().flatMap(line -> result(line).stream()).map(this::test);
    DynamicTest end =
        DynamicTest.dynamicTest("the guest runs to completion", this::checkCompletion);
    return Stream.concat(tests, Stream.of(end)).onClose(run::close);
  }

  private Optional<Result> result(String line) {
    printed.addLast(line.strip());
    if (printed.size() > MAX_RETAINED_LINES) {
      printed.removeFirst();
    }
    return Result.read(line);
  }

  private DynamicTest test(Result result) {
    results++;
    return DynamicTest.dynamicTest(
        result.test(), () -> assertThat(result.failure()).as(result.test()).isEmpty());
  }

  /**
   * Checks that the guest printed its end marker, because a crash or timeout would otherwise
   * produce no test failure.
   */
  private void checkCompletion() {
    assertThat(printed).contains(GuestTestRunner.endLine(results));
  }
}
