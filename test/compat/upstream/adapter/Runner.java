package samsa.upstream;

import static org.junit.platform.engine.discovery.DiscoverySelectors.*;

import java.io.*;
import java.lang.reflect.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.junit.jupiter.api.extension.*;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Runs CLASS or CLASS#REGEX arguments, several methods at a time, and appends to OUT/raw.tsv. A
 * later run continues.
 */
public final class Runner implements ExecutionCondition {
  static final Path OUT = Path.of(System.getenv("OUT"));
  private static final PrintStream CONSOLE = System.out;
  private static final String DUPLICATE = "other topology";
  private static final int JOBS = Integer.parseInt(System.getenv("JOBS"));

  /** The methods of these classes share static fields, so they cannot run concurrently. */
  private static final String WITH_STATIC_STATE =
      ".*(QuotaTest|StreamsGroup(Offset)?Test|ResetIntegrationTest)";

  /** These classes install a JAAS file for the whole JVM, so only one of them runs at a time. */
  static final String WITH_JAAS = ".*(Sasl|EndToEndAuthorization|CommandAuthorization).*";

  private static final Semaphore TURN = new Semaphore(1, true);
  private static volatile boolean isEnding;

  public static void main(String[] args) throws Exception {
    System.setOut(Job.router(false));
    System.setErr(Job.router(true));
    Runtime.getRuntime().addShutdownHook(new Thread(Runner::killNodes));
    append("done", "");
    Set<String> done = Set.copyOf(Files.readAllLines(OUT.resolve("done")));
    ExecutorService pool = Executors.newFixedThreadPool(JOBS);
    ExecutorService jaas = Executors.newSingleThreadExecutor();
    for (String arg : args)
      try {
        String[] parts = (arg + "#.*").split("#");
        Class<?> type = Class.forName(parts[0], false, Runner.class.getClassLoader());
        Map<String, List<DiscoverySelector>> jobs = new TreeMap<>();
        for (Method method : integrationTests(type))
          if (method.getName().matches(parts[1]))
            jobs.computeIfAbsent(nameOf(type) + "." + method.getName(), key -> new ArrayList<>())
                .add(selectMethod(type, method));
        jobs.keySet().forEach(name -> append("planned", name));
        jobs.keySet().removeAll(done);
        if (nameOf(type).matches(WITH_JAAS)) jaas.submit(() -> runInOrder(type, jobs));
        else if (nameOf(type).matches(WITH_STATIC_STATE)) pool.submit(() -> runInOrder(type, jobs));
        else
          jobs.forEach(
              (name, selectors) -> pool.submit(() -> runInOrder(type, Map.of(name, selectors))));
      } catch (LinkageError e) {
        append("planned", arg);
        CONSOLE.println("Cannot load " + arg + ": " + e);
      }
    for (ExecutorService executor : List.of(pool, jaas)) {
      executor.shutdown();
      executor.awaitTermination(1, TimeUnit.DAYS);
    }
    killNodes();
    Runtime.getRuntime().halt(0);
  }

  private static String nameOf(Class<?> type) {
    return type.getName().substring(type.getPackageName().length() + 1);
  }

  private static Void runInOrder(Class<?> type, Map<String, List<DiscoverySelector>> jobs)
      throws Exception {
    for (var job : jobs.entrySet()) {
      awaitRoom();
      run(type, job.getKey(), job.getValue(), false);
    }
    return null;
  }

  /** Staggers the tests, and starts none while too many nodes are running or starting. */
  private static void awaitRoom() throws InterruptedException {
    TURN.acquire();
    do Thread.sleep(400);
    while (Node.ALIVE.get() >= 3 * JOBS || Node.STARTING.size() > JOBS / 2);
    TURN.release();
  }

  private static void killNodes() {
    isEnding = true;
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
  }

  /** Leaves out the unit tests that share a class with cluster tests. */
  private static List<Method> integrationTests(Class<?> type) {
    if (Modifier.isAbstract(type.getModifiers())) return List.of();
    boolean isTagged =
        AnnotationSupport.findRepeatableAnnotations(type, org.junit.jupiter.api.Tag.class).stream()
            .anyMatch(tag -> tag.value().equals("integration"));
    return AnnotationSupport.findAnnotatedMethods(
            type, Testable.class, HierarchyTraversalMode.TOP_DOWN)
        .stream()
        .filter(
            m ->
                isTagged
                    || Stream.of(m.getAnnotations())
                        .anyMatch(a -> a.annotationType().getSimpleName().startsWith("ClusterTe")))
        .toList();
  }

  /**
   * A test for both dedicated and combined controllers runs only with the kind that comes first.
   */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    var index =
        java.util.regex.Pattern.compile("invocation:#(\\d+)").matcher(context.getUniqueId());
    if (index.find()) {
      List<Boolean> variants = Job.current().variants;
      int at = Integer.parseInt(index.group(1)) - 1;
      if (at < variants.size() && !variants.get(at).equals(variants.get(0)))
        return ConditionEvaluationResult.disabled(DUPLICATE);
      // The second variant of these differs only in a plugin that Samsa ignores.
      if (at > 0 && context.getUniqueId().contains("ShareFetchAcknowledge"))
        return ConditionEvaluationResult.disabled(DUPLICATE);
    }
    return ConditionEvaluationResult.enabled("");
  }

  private static void run(
      Class<?> type, String name, List<DiscoverySelector> selectors, boolean splitsRoles)
      throws Exception {
    Job job = new Job(name);
    job.splitsRoles = splitsRoles;
    Job.CURRENT.set(job);
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectors)
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter(
                "junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
            .configurationParameter("junit.jupiter.execution.timeout.default", "120s")
            .build();
    var config = LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build();
    try {
      LauncherFactory.create(config).execute(request, new Recorder(type, job));
    } catch (Throwable e) {
      append(
          "raw.tsv",
          String.join("\t", name, "fail", e.toString().replaceAll("\\s+", " "), "", "0"));
    }
    Thread.interrupted();
    for (Node node : job.nodes) {
      node.stop(false);
      org.apache.kafka.common.utils.Utils.delete(node.dataDir);
    }
    job.log.close();
    if (job.needsSplit) run(type, name, selectors, true);
    else append("done", name);
  }

  private static final class Recorder implements TestExecutionListener {
    private final Class<?> type;
    private final Job job;
    private long startMs = System.currentTimeMillis();

    Recorder(Class<?> type, Job job) {
      this.type = type;
      this.job = job;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
      if (!reason.equals(DUPLICATE)) record(test, "skipped", "disabled upstream");
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      result.getThrowable().ifPresent(job.failures::add);
      String reasons =
          job.failures.stream().map(this::describe).distinct().collect(Collectors.joining(" || "));
      job.failures.clear();
      if (reasons.isEmpty()) {
        if (test.isTest()) record(test, "pass", "");
      } else if (job.notApplicable != null)
        record(test, "not applicable", job.notApplicable + " || " + reasons);
      else if (result.getStatus() == TestExecutionResult.Status.ABORTED)
        record(test, "skipped", "assumption");
      else record(test, "fail", reasons);
    }

    private String describe(Throwable failure) {
      failure.printStackTrace(job.log);
      Throwable root = failure;
      while (root.getCause() != null) root = root.getCause();
      String where =
          Stream.of(failure.getStackTrace())
              .filter(frame -> frame.getClassName().matches(".*Test(Base|\\$)?"))
              .limit(3)
              .map(frame -> "" + frame.getLineNumber())
              .collect(Collectors.joining("<", "line ", ": "));
      return where + failure + (failure.toString().contains(root.toString()) ? "" : " <- " + root);
    }

    private void record(TestIdentifier test, String result, String reason) {
      String name =
          test.getSource().orElse(null) instanceof MethodSource source
              ? source.getMethodName()
              : "(class)";
      String last = test.getUniqueIdObject().getLastSegment().getValue();
      String text = reason.replaceAll("\\s+", " ").replaceAll("\\b([a-z0-9]+\\.){2,}(?=[A-Z])", "");
      String row =
          String.join(
              "\t",
              nameOf(type) + "." + name + (last.startsWith("#") ? last : ""),
              result,
              text.substring(0, Math.min(12000, text.length())),
              String.join("; ", job.notes),
              "" + (System.currentTimeMillis() - startMs) / 1000);
      if (!job.needsSplit && !isEnding) {
        append("raw.tsv", row);
        CONSOLE.println(result + ": " + nameOf(type) + "." + name);
      }
      job.notApplicable = null;
      job.notes.clear();
      startMs = System.currentTimeMillis();
    }
  }

  static synchronized void append(String file, String line) {
    try {
      if (!isEnding)
        Files.writeString(
            OUT.resolve(file), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
