package dev.rowan.cli;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Handles operating system signals with sun.misc.Signal. A shutdown hook isn't sufficient: it can't
 * detect a second signal, and the process would exit with the signal's exit code. sun.misc.Signal
 * is called through reflection because its compiler warning can't be suppressed locally.
 */
public final class Signals {
  private Signals() {}

  /**
   * Calls the handler with the signal's number whenever one of the named signals arrives. The
   * handler runs on a JVM thread.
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
