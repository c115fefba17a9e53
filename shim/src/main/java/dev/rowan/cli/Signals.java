package dev.rowan.cli;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Handles signals of the operating system. A shutdown hook doesn't see a second signal, and ends
 * with the signal's exit code. sun.misc.Signal does both, and is called by name because the
 * compiler's warning about it can't be turned off for one place.
 */
public final class Signals {
  private Signals() {}

  /**
   * Calls the handler with the signal's number each time a signal comes, on a thread of the JVM.
   */
  public static void handle(List<String> names, IntConsumer handler) {
    try {
      Class<?> signalType = Class.forName("sun.misc.Signal");
      Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
      var number = signalType.getMethod("getNumber");
      Object proxy =
          Proxy.newProxyInstance(
              handlerType.getClassLoader(),
              new Class<?>[] {handlerType},
              (self, method, arguments) -> {
                handler.accept((int) number.invoke(arguments[0]));
                return null;
              });
      for (String name : names) {
        Object signal = signalType.getConstructor(String.class).newInstance(name);
        signalType.getMethod("handle", signalType, handlerType).invoke(null, signal, proxy);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this JVM has no sun.misc.Signal", e);
    }
  }
}
