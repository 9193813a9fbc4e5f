import java.lang.reflect.Proxy;
import java.util.function.IntConsumer;

/** Kafka's utilities by reflection: one compiled driver runs with all clients, and 4.4 has them in `utils.internals`. */
final class KafkaUtils {
  private static Class<?> find(String name) throws ClassNotFoundException {
    try {
      return Class.forName("org.apache.kafka.common.utils.internals." + name);
    } catch (ClassNotFoundException absent) {
      return Class.forName("org.apache.kafka.common.utils." + name);
    }
  }

  static String version() {
    try {
      return (String) find("AppInfoParser").getMethod("getVersion").invoke(null);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }

  /** Kafka's tools call `handler` instead of ending the JVM. */
  static void onExit(IntConsumer handler) throws ReflectiveOperationException {
    Class<?> procedure = find("Exit$Procedure");
    Object proxy = Proxy.newProxyInstance(procedure.getClassLoader(), new Class<?>[] {procedure}, (self, method, arguments) -> {
      handler.accept((int) arguments[0]);
      return null;
    });
    find("Exit").getMethod("setExitProcedure", procedure).invoke(null, proxy);
  }

  static void resetExit() throws ReflectiveOperationException {
    find("Exit").getMethod("resetExitProcedure").invoke(null);
  }
}
