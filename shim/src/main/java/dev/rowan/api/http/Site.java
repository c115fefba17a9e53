package dev.rowan.api.http;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The pages and the gateway that are served at one address. Immutable. */
public final class Site {
  private static final Page NOT_FOUND = (query, reply) -> reply.accept(BufferedResponse.notFound());

  private final Map<String, Page> pages;
  private final Page fallback;
  private final @Nullable Gateway gateway;
  private final @Nullable Console console;
  private final HttpOrigins access;
  private final @Nullable BrowserSession browser;

  private Site(
      Map<String, Page> pages,
      Page fallback,
      @Nullable Gateway gateway,
      @Nullable Console console,
      HttpOrigins access,
      @Nullable BrowserSession browser) {
    this.browser = browser;
    this.pages = Map.copyOf(pages);
    this.fallback = fallback;
    this.gateway = gateway;
    this.console = console;
    this.access = access;
  }

  /**
   * Creates the site for the client URLs.
   *
   * @param gateway null if --enable-grpc-gateway is off
   * @param console null if --enable-console is off
   */
  public static Site forClients(
      Pages pages, @Nullable Gateway gateway, @Nullable Console console, HttpOrigins access) {
    return new Site(pages.forClients(), NOT_FOUND, gateway, console, access, null);
  }

  /** Creates the site for --listen-metrics-urls. */
  public static Site forMetrics(Pages pages, HttpOrigins access) {
    return new Site(pages.forMetrics(), NOT_FOUND, null, null, access.forMetrics(), null);
  }

  /** Creates the site that is served at the client URLs until the store has loaded. */
  public static Site forClients(StartPages pages, HttpOrigins access) {
    return new Site(pages.all(), pages::unavailable, null, null, access, null);
  }

  /** Creates the site that is served at --listen-metrics-urls until the store has loaded. */
  public static Site forMetrics(StartPages pages, HttpOrigins access) {
    return new Site(pages.all(), NOT_FOUND, null, null, access.forMetrics(), null);
  }

  /** Creates the site for {@code rowan console}. */
  static Site forBrowserSession(BrowserSession browser, Gateway gateway, HttpOrigins access) {
    return new Site(Map.of(), NOT_FOUND, gateway, new Console(), access, browser);
  }

  @Nullable BrowserSession browser() {
    return browser;
  }

  @Nullable Gateway gateway() {
    return gateway;
  }

  @Nullable Console console() {
    return console;
  }

  HttpOrigins access() {
    return access;
  }

  Page page(String method, String path) {
    Page page = pages.get(path);
    if (page == null) {
      return fallback;
    }
    return page.isGetOnly() && !method.equals("GET")
        ? (query, reply) -> reply.accept(BufferedResponse.methodNotAllowed())
        : page;
  }
}
