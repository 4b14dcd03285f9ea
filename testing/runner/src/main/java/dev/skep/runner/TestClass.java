package dev.skep.runner;

/**
 * A top-level test class.
 *
 * @param module the directory of its module
 * @param source the path of its source file, relative to the repository
 */
record TestClass(String module, String source) {
  /** Returns the fully qualified name. */
  String name() {
    return source
        .substring((module + "/src/test/java/").length(), source.length() - ".java".length())
        .replace('/', '.');
  }

  String simpleName() {
    return name().substring(name().lastIndexOf('.') + 1);
  }

  boolean isIntegration() {
    return source.endsWith("IT.java");
  }
}
