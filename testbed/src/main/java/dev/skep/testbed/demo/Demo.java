package dev.skep.testbed.demo;

import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import java.util.List;

/**
 * Entry point of the demo. {@code up DISTRIBUTION} runs the demo and leaves the cluster running,
 * and {@code down} removes it. The exit code is 0 on success, 1 if a step failed and 2 on a usage
 * error.
 */
public final class Demo {
  private static final Path DIRECTORY = Path.of(System.getProperty("java.io.tmpdir"), "skep-demo");
  private static final Path EXAMPLES = Path.of("examples");

  private Demo() {}

  public static void main(String[] arguments) {
    System.exit(run(List.of(arguments)));
  }

  private static int run(List<String> arguments) {
    try {
      if (arguments.size() == 2 && arguments.getFirst().equals("up")) {
        Path distribution = Path.of(arguments.getLast()).toAbsolutePath();
        if (Prerequisites.isRoot()) {
          new ThreeHostDemo(DIRECTORY, distribution, EXAMPLES.resolve("voting/stack.yml")).run();
        } else {
          new SingleNodeDemo(DIRECTORY, distribution, EXAMPLES.resolve("hello/stack.yml")).run();
        }
        return 0;
      }
      if (arguments.equals(List.of("down"))) {
        SingleNodeDemo.remove(DIRECTORY);
        ThreeHostDemo.remove(DIRECTORY);
        System.out.println("The demo has been removed.");
        return 0;
      }
      System.err.println("usage: Demo up DISTRIBUTION | down");
      return 2;
    } catch (TestBedException e) {
      System.err.println(e.getMessage());
      System.err.println("Run `make demo-down` to clean up the partially started demo.");
      return 1;
    }
  }
}
