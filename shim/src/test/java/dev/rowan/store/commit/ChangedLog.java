package dev.rowan.store.commit;

import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Makes logs that do some things differently from a real one. */
public final class ChangedLog {
  private ChangedLog() {}

  /** Carries out each call to a log, for most of them with {@link Method#invoke} on a real one. */
  public interface Handler {
    @Nullable Object call(Method method, Object[] arguments) throws Throwable;
  }

  /** A log that passes its calls on, and throws what a real log throws. */
  public static RevisionLog of(Handler calls) {
    return proxy(RevisionLog.class, calls);
  }

  /** The same as a shared log, without turns and without a list of instances. */
  public static RevisionLog shared(Handler calls) {
    return proxy(SharedLog.class, calls);
  }

  private static RevisionLog proxy(Class<? extends RevisionLog> type, Handler calls) {
    return (RevisionLog)
        Proxy.newProxyInstance(
            RevisionLog.class.getClassLoader(),
            new Class<?>[] {type},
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
