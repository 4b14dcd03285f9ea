package dev.skep.runner;

import java.util.HashSet;
import java.util.Set;

/**
 * Finds the top-level types that Java code can refer to, without compiling it. A name in a string
 * counts, because it can be the main class of a child process. A name in a comment does not.
 */
final class TypeReferences {
  private static final String BUILDER = "Builder";

  private TypeReferences() {}

  /**
   * Returns qualified names, many of which belong to no type.
   *
   * @param ownPackage the code's package with a trailing dot
   */
  static Set<String> in(String code, String ownPackage) {
    Set<String> packages = new HashSet<>(Set.of(ownPackage));
    Set<String> simpleNames = new HashSet<>();
    Set<String> types = new HashSet<>();
    for (String name : dottedNames(code)) {
      int start = 0;
      while (start < name.length() && !Character.isUpperCase(name.charAt(start))) {
        int dot = name.indexOf('.', start);
        start = dot < 0 ? name.length() : dot + 1;
      }
      int end = name.indexOf('.', start);
      String upToType = end < 0 ? name : name.substring(0, end);
      if (start == 0) {
        simpleNames.add(upToType);
      } else if (start < name.length()) {
        types.add(upToType);
      } else if (name.endsWith(".")) {
        packages.add(name); // An import with a wildcard.
      }
    }
    packages.forEach(prefix -> simpleNames.forEach(name -> types.add(prefix + name)));
    // The generated builder of a record, even of a nested one, starts with the name of its file.
    for (String builder : types.stream().filter(type -> type.endsWith(BUILDER)).toList()) {
      for (int i = builder.lastIndexOf('.') + 2; i < builder.length(); i++) {
        if (Character.isUpperCase(builder.charAt(i))) {
          types.add(builder.substring(0, i));
        }
      }
    }
    return types;
  }

  /** Returns the names outside comments that start with a capital letter or with "dev.". */
  private static Set<String> dottedNames(String code) {
    Set<String> names = new HashSet<>();
    String quote = "";
    int i = 0;
    while (i < code.length()) {
      char c = code.charAt(i);
      int next = i + 1;
      if (Character.isJavaIdentifierStart(c)) {
        while (next < code.length()
            && (Character.isJavaIdentifierPart(code.charAt(next)) || code.charAt(next) == '.')) {
          next++;
        }
        if (Character.isUpperCase(c) || code.startsWith("dev.", i)) {
          names.add(code.substring(i, next));
        }
      } else if (!quote.isEmpty()) {
        if (c == '\\') {
          next++;
        } else if (code.startsWith(quote, i)) {
          next = i + quote.length();
          quote = "";
        }
      } else if (c == '"' || c == '\'') {
        quote = code.startsWith("\"\"\"", i) ? "\"\"\"" : String.valueOf(c);
        next = i + quote.length();
      } else if (c == '/' && (code.startsWith("//", i) || code.startsWith("/*", i))) {
        int end = code.indexOf(code.startsWith("//", i) ? "\n" : "*/", i + 2);
        next = end < 0 ? code.length() : end + (code.charAt(end) == '\n' ? 1 : 2);
      }
      i = next;
    }
    return names;
  }
}
