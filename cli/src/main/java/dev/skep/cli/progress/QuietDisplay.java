package dev.skep.cli.progress;

import java.util.List;

/** A progress display that prints nothing. */
public final class QuietDisplay implements ProgressDisplay {
  @Override
  public void show(List<ServiceProgress> services, String statusLine) {}

  @Override
  public void showNotice(String text) {}

  @Override
  public void close() {}
}
