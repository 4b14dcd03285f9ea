package dev.skep.cli.text;

import java.util.Comparator;

/** Natural sort order for strings, in which {@code web.2} comes before {@code web.10}. */
public final class NaturalOrder {
  /** Compares runs of digits numerically and everything else lexicographically. */
  public static final Comparator<String> ORDER = NaturalOrder::compare;

  private NaturalOrder() {}

  private static int compare(String left, String right) {
    int i = 0;
    int j = 0;
    while (i < left.length() && j < right.length()) {
      int endLeft = endOfRun(left, i);
      int endRight = endOfRun(right, j);
      String a = left.substring(i, endLeft);
      String b = right.substring(j, endRight);
      int order =
          isDigit(a.charAt(0)) && isDigit(b.charAt(0)) ? compareDigits(a, b) : a.compareTo(b);
      if (order != 0) {
        return order;
      }
      i = endLeft;
      j = endRight;
    }
    int order = Integer.compare(left.length() - i, right.length() - j);
    return order != 0 ? order : left.compareTo(right);
  }

  private static int compareDigits(String a, String b) {
    String x = a.replaceFirst("^0+", "");
    String y = b.replaceFirst("^0+", "");
    return x.length() == y.length() ? x.compareTo(y) : Integer.compare(x.length(), y.length());
  }

  private static int endOfRun(String text, int from) {
    boolean isDigitRun = isDigit(text.charAt(from));
    int end = from + 1;
    while (end < text.length() && isDigit(text.charAt(end)) == isDigitRun) {
      end++;
    }
    return end;
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
