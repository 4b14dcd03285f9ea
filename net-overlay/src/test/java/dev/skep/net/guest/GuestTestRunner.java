package dev.skep.net.guest;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The main class that runs in the guest. It runs tests and prints a {@link Result} for each one to
 * standard output.
 */
final class GuestTestRunner {
  private static final String END = "skep-end ";

  private GuestTestRunner() {}

  /**
   * Runs the tests sequentially.
   *
   * @param tests class names, or method names in the form {@code a.Class#method}
   */
  public static void main(String... tests) {
    LauncherDiscoveryRequest request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(Arrays.stream(tests).map(GuestTestRunner::selector).toList())
            .build();
    ResultPrinter printer = new ResultPrinter(System.out);
    LauncherFactory.create().execute(request, printer);
    System.out.println(endLine(printer.resultCount));
  }

  /** Returns the final output line for the given number of results. */
  static String endLine(int results) {
    return END + results;
  }

  private static DiscoverySelector selector(String test) {
    return test.contains("#")
        ? DiscoverySelectors.selectMethod(test)
        : DiscoverySelectors.selectClass(test);
  }

  /**
   * Prints each test result. A skipped test counts as failed, because the guest is expected to
   * support every test.
   */
  private static final class ResultPrinter implements TestExecutionListener {
    private final PrintStream output;
    private int resultCount;

    ResultPrinter(PrintStream output) {
      this.output = output;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
      printResult(test, "skipped: " + reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      String failure = result.getThrowable().map(ResultPrinter::trace).orElse("");
      if (test.isTest() || !failure.isEmpty()) {
        printResult(test, failure);
      }
    }

    private void printResult(TestIdentifier test, String failure) {
      output.println(new Result(test.getDisplayName(), failure).toLine());
      resultCount++;
    }

    private static String trace(Throwable thrown) {
      StringWriter trace = new StringWriter();
      thrown.printStackTrace(new PrintWriter(trace));
      return trace.toString();
    }
  }
}
