import java.lang.reflect.InvocationTargetException;

/** Starts the CLI. This class is compiled for Java 8, so that it can report an outdated runtime. */
public final class Launcher {
  public static void main(String[] arguments) throws Throwable {
    Class<?> cli;
    try {
      cli = Class.forName("dev.skep.cli.Skep");
    } catch (UnsupportedClassVersionError e) {
      System.err.printf(
          "Error: skep requires Java 25 or later, but %s is Java %s; install a newer version and"
              + " set JAVA_HOME to it%n",
          System.getProperty("java.home"), System.getProperty("java.version"));
      System.exit(1);
      return;
    }
    // These properties avoid searching every JAR for classes that do not exist.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*");
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    try {
      cli.getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
