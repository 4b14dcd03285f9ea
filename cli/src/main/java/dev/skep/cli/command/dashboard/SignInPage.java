package dev.skep.cli.command.dashboard;

/** Renders the pages that the proxy serves itself, to browsers that cannot load the dashboard. */
final class SignInPage {
  private static final String STYLE =
      """
      body { font: 14px/1.45 system-ui, sans-serif; background: light-dark(#f6f5f2, #16171a); }
      main { max-width: 420px; margin: 15vh auto 0; padding: 8px 24px; border-radius: 12px;
        background: light-dark(#fff, #1e2024); border: 1px solid light-dark(#e2e0da, #303338); }
      input, button { font: inherit; padding: 6px 10px; box-sizing: border-box; }
      input { width: 100%; margin-top: 4px; }
      [role=alert] { color: light-dark(#b3261e, #ff8d83); }
      """;

  private static final String FORM =
      """
      <form method="post" action="/sign-in">
      <label>Access token <input type="password" name="token" required autofocus></label>
      <p><button>Sign in</button></p>
      </form>
      <p>An administrator creates tokens with <code>skep token create</code>.</p>
      <p>You can also open the link printed by <code>skep dashboard</code>. Each link works only
      once; press Enter in the terminal to get a new one.</p>
      """;

  private SignInPage() {}

  /**
   * Returns the sign-in form.
   *
   * @param error why the previous attempt failed, or empty
   */
  static String form(String error) {
    String alert = error.isEmpty() ? "" : "<p role=\"alert\">" + escape(error) + "</p>";
    return page("", "<h1>Sign in to skep</h1>" + alert + FORM);
  }

  /**
   * Returns a page that opens the dashboard. An HTTP redirect would inherit the cross-site origin
   * of a link, so the browser would not send the cookie.
   */
  static String signedIn() {
    return page("<meta http-equiv=\"refresh\" content=\"0;url=/\">", "<p>You are signed in.</p>");
  }

  /** Returns a page that shows plain text. */
  static String message(String text) {
    return page("", "<p>" + escape(text) + "</p>");
  }

  private static String page(String head, String body) {
    return "<!doctype html><html lang=\"en\"><meta name=\"color-scheme\" content=\"light dark\">"
        + "<meta name=\"viewport\" content=\"width=device-width\">"
        + head
        + "<title>skep</title><style>"
        + STYLE
        + "</style><main>"
        + body
        + "</main></html>\n";
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }
}
