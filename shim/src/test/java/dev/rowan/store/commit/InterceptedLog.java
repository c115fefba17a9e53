package dev.rowan.store.commit;

import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.failover.FailoverLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Creates proxy logs that override some of the behavior of a real log. */
public final class InterceptedLog {
  private InterceptedLog() {}

  /**
   * Handles each call to the log, usually by delegating to a real log with {@link Method#invoke}.
   */
  public interface Handler {
    @Nullable Object call(Method method, Object[] arguments) throws Throwable;
  }

  /**
   * Returns a log that passes its calls to the handler, and rethrows the real log's exceptions
   * unwrapped.
   */
  public static DatabaseLog of(Handler calls) {
    return proxy(calls, DatabaseLog.class);
  }

  /**
   * Returns a shared log that passes its calls to the handler. It has no write lock and no list of
   * instances.
   */
  public static DatabaseLog shared(Handler calls) {
    return proxy(calls, DatabaseLog.class, SharedLog.class);
  }

  /**
   * Returns a log that passes its calls to the handler, and has the type of a database server's.
   */
  public static DatabaseLog ofServer(Handler calls) {
    return proxy(calls, DatabaseLog.class, FailoverLog.class);
  }

  private static DatabaseLog proxy(Handler calls, Class<?>... types) {
    return (DatabaseLog)
        Proxy.newProxyInstance(
            RevisionLog.class.getClassLoader(),
            types,
            (proxy, method, arguments) -> {
              try {
                return method.isDefault() && method.getDeclaringClass() == SharedLog.class
                    ? InvocationHandler.invokeDefault(proxy, method, arguments)
                    : calls.call(method, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
