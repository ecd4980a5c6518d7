package samsa.upstream;

import java.io.PrintStream;
import java.lang.reflect.*;
import java.util.*;
import org.junit.jupiter.api.AssertionFailureBuilder;

/** The target of the calls that {@link Agent} inserts. */
public final class Hooks {
  /** With CONTROL=1, the tests start Kafka's own brokers. */
  static final boolean IS_CONTROL = "1".equals(System.getenv("CONTROL"));

  /**
   * Handles the calls to a stand-in for one of Kafka's objects. A result that is a StandIn becomes
   * a stand-in too.
   */
  interface StandIn {
    Object handle(String method, Object[] args) throws Exception;
  }

  /**
   * Ends a test that cannot run against Samsa. It is an Error, so that polling helpers do not
   * retry.
   */
  static final class NotApplicable extends Error {
    NotApplicable(String reason) {
      super(reason);
      Job.current().notApplicable = reason;
    }
  }

  private static final Map<Object, StandIn> STAND_INS =
      Collections.synchronizedMap(new IdentityHashMap<>());

  static boolean replacesHelper(String type, String method) {
    if (type.equals("Exit")) return method.matches("exit|(re)?setExitProcedure");
    // The test kit would generate an RSA key for every cluster.
    if (type.equals("SslManager")) return method.equals("createSslConfig");
    if (type.equals("TestSslUtils")) return method.equals("generateKeyPair");
    // Checks for leaked threads would see the other tests of this JVM, and Samsa has no metrics in
    // this JVM.
    if (type.equals("ClusterTestExtensions")) return method.matches("(before|after)Each");
    return method.matches(
        "buildAndThrow|isUnstableApiEnabled|verifyNoUnexpectedThreads|assertNoNonDaemonThreads|verifyYammerMetricCount|confirmReauthenticationMetrics");
  }

  public static boolean owns(Object self, String method) {
    if (self instanceof AssertionFailureBuilder) return mayContinue();
    if (method.equals("createSslConfig"))
      return !Job.current().name.matches("(?i).*(ssl|ResetIntegration).*");
    return self == null || STAND_INS.containsKey(self) || Internals.owns(self, method);
  }

  /**
   * A test continues after a failed assertion, so that a difference in wording does not hide the
   * rest. It still fails.
   */
  private static boolean mayContinue() {
    return Job.current().failures.size() < 30
        && StackWalker.getInstance()
            .walk(
                frames ->
                    frames.noneMatch(
                        frame ->
                            Agent.CATCHING.contains(
                                    frame.getClassName() + "." + frame.getMethodName())
                                || frame
                                    .getMethodName()
                                    .matches(
                                        "retry.*|wait.*|tryUntil.*|.*Until.*|fail|assertThrows|assertInstanceOf|assertNotNull")));
  }

  public static Object call(Object self, String method, Class<?> result, Object[] args)
      throws Throwable {
    try {
      if (self == null) return helper(method, args);
      if (self instanceof AssertionFailureBuilder failed)
        return Job.current().failures.add(failed.build());
      StandIn handler = STAND_INS.get(self);
      if (handler == null) return adapt(Internals.handle(self, method, args), result);
      return switch (method) {
        case "toString" -> "stand-in";
        case "hashCode" -> System.identityHashCode(self);
        case "equals" -> self == args[0];
        default -> adapt(handler.handle(method, args), result);
      };
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private static Object helper(String method, Object[] args) throws Exception {
    Job job = Job.current();
    switch (method) {
      case "setExitProcedure" -> job.exit = args[0];
      case "resetExitProcedure" -> job.exit = null;
      case "exit" -> {
        if (job.exit == null) throw new IllegalStateException("exit " + Arrays.toString(args));
        job.exit
            .getClass()
            .getInterfaces()[0]
            .getMethod("execute", int.class, String.class)
            .invoke(job.exit, args[0], args.length > 1 ? args[1] : null);
      }
      case "verifyYammerMetricCount", "confirmReauthenticationMetrics" ->
          job.notes.add("metric check skipped");
      case "isUnstableApiEnabled" -> {
        return false;
      }
      case "generateKeyPair" -> {
        return Tls.keyPair();
      }
      case "createSslConfig" -> {
        return Map.of();
      }
      default -> {}
    }
    return null;
  }

  /** Chooses the controller layout of a cluster test. */
  public static boolean combines(Object config, boolean isCombined) {
    var cluster = (org.apache.kafka.common.test.api.ClusterConfig) config;
    Job.current().variants.add(isCombined);
    return isCombined || Job.current().mayCombine() && cluster.numControllers() == 1;
  }

  /** Every Scala test uninstalls the JAAS file, which may belong to a concurrent test. */
  public static String clearProperty(String key) {
    boolean isForeign =
        key.equals("java.security.auth.login.config")
            && !Job.current().name.matches(Runner.WITH_JAAS);
    return isForeign ? null : System.clearProperty(key);
  }

  public static void setOut(PrintStream stream) {
    Job.current().out = stream == System.out ? null : stream;
  }

  public static void setErr(PrintStream stream) {
    Job.current().err = stream == System.err ? null : stream;
  }

  private static Object adapt(Object value, Class<?> type) throws Exception {
    if (value instanceof StandIn handler) return standIn(type, handler);
    if (value instanceof Optional<?> optional && type == scala.Option.class)
      return scala.Option.apply(optional.orElse(null));
    if (value instanceof List<?> list && type.getName().startsWith("scala."))
      return scala.jdk.javaapi.CollectionConverters.asScala(list).toList();
    return value;
  }

  static <T> T standIn(Class<T> type, StandIn handler) throws Exception {
    Object instance;
    if (type.isInterface()) {
      instance =
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (self, method, args) ->
                  call(
                      self,
                      method.getName(),
                      method.getReturnType(),
                      args == null ? new Object[0] : args));
    } else {
      Field unsafe = Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe");
      unsafe.setAccessible(true);
      instance =
          unsafe
              .getType()
              .getMethod("allocateInstance", Class.class)
              .invoke(unsafe.get(null), type);
    }
    STAND_INS.put(instance, handler);
    return type.cast(instance);
  }
}
