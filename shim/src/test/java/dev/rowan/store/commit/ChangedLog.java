package dev.rowan.store.commit;

import dev.rowan.dialects.RevisionLog;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Makes logs that do some things differently from a real one. */
public final class ChangedLog {
  private ChangedLog() {}

  /** Carries out each call to a log, for most of them with {@link Method#invoke} on a real one. */
  public interface Calls {
    @Nullable Object call(Method method, Object[] arguments) throws Throwable;
  }

  /** A log that passes its calls on, and throws what a real log throws. */
  public static RevisionLog of(Calls calls) {
    return (RevisionLog)
        Proxy.newProxyInstance(
            RevisionLog.class.getClassLoader(),
            new Class<?>[] {RevisionLog.class},
            (proxy, method, arguments) -> {
              try {
                return calls.call(method, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
