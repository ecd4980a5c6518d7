package samsa.upstream;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.regex.*;
import java.util.stream.*;
import kafka.server.SharedServer;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import samsa.upstream.Hooks.NotApplicable;

/** A Samsa process with the configs that a test has prepared for a Kafka node. */
final class Node {
  private static final String PROBE = "HARNESS";
  private static final int SPLIT_ID_OFFSET = 3000;

  /** Keys that Samsa does not know. They are left out once a node has rejected them. */
  private static final Set<String> UNKNOWN = ConcurrentHashMap.newKeySet();

  private static final String PLAIN_MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule";

  /**
   * The ports below the ephemeral range are unused in the private network, so no connection can
   * take one.
   */
  private static final AtomicInteger NEXT_PORT = new AtomicInteger(10000);

  static final AtomicInteger ALIVE = new AtomicInteger();
  static final Set<Node> STARTING = ConcurrentHashMap.newKeySet();

  final SharedServer shared;
  final String roles;
  final Job job = Job.current();
  final Map<String, Integer> ports = new ConcurrentHashMap<>();
  final int id;
  volatile File dataDir;

  /** The format of a new controller, until a broker has applied it. */
  final AtomicReference<BootstrapMetadata> format = new AtomicReference<>();

  private final Map<String, LoginProxy> proxies = new ConcurrentHashMap<>();
  private final Path log;
  private volatile Process process;
  private volatile boolean hasStarted;
  private String probeListener;
  private Socket socket;

  /** Whether SASL sessions expire, so that the adapter cannot reuse its connection. */
  private boolean expires;

  Node(SharedServer shared, String roles) {
    this.shared = shared;
    if (job.guest != null && job.host == null && roles.equals("broker")) job.host = this;
    this.roles = job.host == this ? "broker,controller" : roles;
    id = isBroker() ? shared.nodeId() : voterId(shared.nodeId());
    log = job.folder.resolve("node-" + id + ".log");
    job.nodes.add(this);
  }

  private int voterId(int kafkaId) {
    if (job.host != null && kafkaId == job.guest.id && isBroker()) return job.host.id;
    return job.splitsRoles && kafkaId < SPLIT_ID_OFFSET ? kafkaId + SPLIT_ID_OFFSET : kafkaId;
  }

  boolean isBroker() {
    return roles.contains("broker");
  }

  boolean isRunning() {
    Process current = process;
    return current != null && current.isAlive();
  }

  Stream<Node> cluster() {
    return job.nodes.stream().filter(node -> node.shared.clusterId().equals(shared.clusterId()));
  }

  Node anyBroker() {
    return isBroker() && isRunning()
        ? this
        : cluster().filter(n -> n.isBroker() && n.isRunning()).findFirst().orElseThrow();
  }

  /** Reserves the port of this controller, and leaves its role to the next broker. */
  void awaitHost() throws IOException {
    reservePort(shared.controllerConfig().controllerListenerNames().get(0), 0);
    job.guest = this;
    job.host = null;
  }

  synchronized void start() throws Exception {
    if (isRunning()) return;
    List<String> voters =
        ports.isEmpty() && roles.contains("controller")
            ? Format.voterArguments(shared.controllerConfig().metadataLogDir())
            : List.of();
    Map<String, String> configs = configs();
    dataDir = new File(configs.get("log.dirs"));
    for (String name : List.of("meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0"))
      Utils.delete(new File(dataDir, name));
    for (int attempt = 0; ; attempt++) {
      configs.keySet().removeAll(UNKNOWN);
      List<String> command = new ArrayList<>(System.getenv("START").lines().toList());
      command.addAll(voters);
      configs.forEach((key, value) -> command.addAll(List.of("--set", key + "=" + value)));
      Files.write(job.folder.resolve("node-" + id + ".command"), command);
      int from = Files.exists(log) ? Files.readString(log).length() : 0;
      process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
      ALIVE.incrementAndGet();
      process.onExit().thenRun(ALIVE::decrementAndGet);
      STARTING.add(this);
      try {
        if (awaitReady()) break;
      } finally {
        STARTING.remove(this);
      }
      process = null;
      String output = Files.readString(log).substring(from);
      if (attempt == 3 || !dropRejected(configs, output))
        throw new IllegalStateException("Samsa did not start: " + output);
    }
    hasStarted = true;
    if (!isBroker()) return;
    for (Node controller : cluster().toList()) {
      var pending = controller.format.getAndSet(null);
      if (pending != null) Format.apply(pending, this);
    }
  }

  private boolean awaitReady() throws Exception {
    for (int i = 0; i < 600 && isRunning(); i++) {
      Thread.sleep(100);
      try {
        if (!isBroker()) new Socket("127.0.0.1", ports.values().iterator().next()).close();
        if (!isBroker() || metadata().brokers().find(id) != null) return true;
      } catch (IOException notYet) {
        // The next round tries again.
      }
    }
    if (isRunning()) throw new TimeoutException("node " + id + " was not ready after 60 s");
    return false;
  }

  private boolean dropRejected(Map<String, String> configs, String output) {
    int before = configs.size();
    for (String line : output.split("\n")) {
      String key =
          Pattern.compile("[a-z][\\w-]*(\\.[\\w-]+)+")
              .matcher(line)
              .results()
              .map(MatchResult::group)
              .filter(configs::containsKey)
              .findFirst()
              .orElse(null);
      if (key == null) continue;
      String value = configs.remove(key);
      if (key.matches(".*(class|class\\.name|assignors)|remote\\..*|delegation\\..*"))
        throw new NotApplicable("plugin or feature: " + key);
      if (key.equals("cluster.id")) return false;
      if (line.contains("unknown config")) UNKNOWN.add(key);
      else job.notes.add("rejected " + key + "=" + value);
    }
    return configs.size() < before;
  }

  private Map<String, String> configs() throws Exception {
    var kafka = isBroker() ? shared.brokerConfig() : shared.controllerConfig();
    Map<String, String> configs = new TreeMap<>();
    if (job.host == this)
      job.guest
          .shared
          .controllerConfig()
          .originals()
          .forEach((key, value) -> configs.put(key, text(value)));
    kafka.originals().forEach((key, value) -> configs.put(key, text(value)));
    // The test kit sets these for every node.
    configs
        .keySet()
        .removeAll(
            Set.of(
                "broker.id",
                "log.dir",
                "metadata.log.dir",
                "server.max.startup.time.ms",
                "unstable.api.versions.enable",
                "unstable.feature.versions.enable"));
    if (configs.getOrDefault("advertised.listeners", "").matches(".*(localhost|://:).*"))
      configs.remove("advertised.listeners");
    // One test uses the documentation of a key as its name.
    configs.keySet().removeIf(key -> key.contains(" "));
    if (kafka.logDirs().size() > 1) job.notes.add("only one log directory");
    configs.put(
        "log.dirs", isBroker() ? kafka.logDirs().get(0) : kafka.metadataLogDir() + "-controller");
    configs.put("node.id", "" + id);
    configs.put("process.roles", roles);
    configs.put("cluster.id", shared.clusterId());
    // The tests expect no failover unless they cause one, even on an overloaded machine.
    configs.putIfAbsent("broker.session.timeout.ms", "9000");
    configs.putIfAbsent("controller.quorum.fetch.timeout.ms", "6000");
    configs.put("samsa.slow.broker.handling.enable", "false");

    String peer = kafka.controllerListenerNames().get(0);
    Map<String, String> protocols = new LinkedHashMap<>();
    for (var endpoint : scala.jdk.javaapi.CollectionConverters.asJava(kafka.listeners())) {
      String name = endpoint.listener();
      if (name.equals(peer) ? !roles.contains("controller") : !isBroker()) continue;
      protocols.put(name, name.equals(peer) ? "PLAINTEXT" : endpoint.securityProtocol().name);
      reservePort(name, endpoint.port());
      if (probeListener == null && !name.equals(peer)) probeListener = name;
    }
    if (job.host == this) {
      protocols.put(peer, "PLAINTEXT");
      ports.putAll(job.guest.ports);
    }
    Tls.translate(configs);
    String builder = configs.remove("principal.builder.class");
    if (isBroker() && builder != null && !builder.contains("Default"))
      addProxies(builder, configs, protocols);
    configs.merge("super.users", "User:harness", (a, b) -> a + ";" + b);
    if (isBroker()
        && (!protocols.values().stream().allMatch("PLAINTEXT"::equals)
            || !configs.getOrDefault("authorizer.class.name", "").isEmpty()))
      addLogins(configs, protocols);
    configs.put(
        "listeners",
        text(
            protocols.keySet().stream()
                .map(name -> name + "://localhost:" + boundPort(name))
                .toList()));
    if (!proxies.isEmpty())
      configs.put(
          "advertised.listeners",
          text(
              protocols.keySet().stream()
                  .map(name -> name + "://localhost:" + ports.get(name))
                  .toList()));
    protocols.put(peer, "PLAINTEXT");
    configs.put(
        "listener.security.protocol.map",
        text(protocols.entrySet().stream().map(e -> e.getKey() + ":" + e.getValue()).toList()));
    configs.put("controller.listener.names", peer);

    var voters = shared.controllerQuorumVotersFuture().getNow(null);
    if (voters == null)
      configs.put("controller.quorum.voters", id + "@localhost:" + ports.get(peer));
    else if (!voters.isEmpty())
      configs.put(
          "controller.quorum.voters",
          text(
              voters.entrySet().stream()
                  .map(e -> voterId(e.getKey()) + "@localhost:" + e.getValue().getPort())
                  .toList()));
    return configs;
  }

  private int boundPort(String listener) {
    return proxies.containsKey(listener) ? proxies.get(listener).backendPort : ports.get(listener);
  }

  private void addProxies(
      String builder, Map<String, String> configs, Map<String, String> protocols) throws Exception {
    for (String name : protocols.keySet()) {
      if (shared.brokerConfig().controllerListenerNames().contains(name)) continue;
      if (!protocols.get(name).equals("PLAINTEXT"))
        throw new NotApplicable("plugin or feature: principal.builder.class");
      var proxy = new LoginProxy(builder, name, ports.get(name), NEXT_PORT.getAndIncrement());
      proxies.put(name, proxy);
      protocols.put(name, "SASL_PLAINTEXT");
      addUsers(
          configs, name, Stream.concat(Stream.of(proxy.user()), LoginProxy.LATER_USERS.stream()));
    }
  }

  private static void addUsers(Map<String, String> configs, String listener, Stream<String> users) {
    String prefix = "listener.name." + listener.toLowerCase();
    configs.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
    configs.put(
        prefix + ".plain.sasl.jaas.config",
        users
            .distinct()
            .map(user -> "user_" + user + "=\"" + Wire.PASSWORD + "\"")
            .collect(Collectors.joining(" ", PLAIN_MODULE + " required ", ";")));
  }

  /**
   * Passes on the PLAIN users of the JVM's JAAS file, and adds a listener on which the adapter is a
   * super user.
   */
  private void addLogins(Map<String, String> configs, Map<String, String> protocols)
      throws IOException {
    for (String name : protocols.keySet()) {
      if (!protocols.get(name).startsWith("SASL")
          || proxies.containsKey(name)
          || System.getProperty("java.security.auth.login.config") == null) continue;
      var entries =
          javax.security.auth.login.Configuration.getConfiguration()
              .getAppConfigurationEntry("KafkaServer");
      for (int i = 0; entries != null && i < entries.length; i++)
        if (entries[i].getLoginModuleName().equals(PLAIN_MODULE))
          configs.putIfAbsent(
              "listener.name." + name.toLowerCase() + ".plain.sasl.jaas.config",
              entries[i].getOptions().entrySet().stream()
                  .map(e -> e.getKey() + "=\"" + e.getValue() + "\"")
                  .collect(Collectors.joining(" ", PLAIN_MODULE + " required ", ";")));
    }
    probeListener = PROBE;
    protocols.put(PROBE, "SASL_PLAINTEXT");
    reservePort(PROBE, 0);
    expires = configs.containsKey("connections.max.reauth.ms");
    addUsers(configs, PROBE, Stream.of("harness"));
  }

  /** Takes over the port that the test kit has bound for a listener. */
  private void reservePort(String listener, int wanted) throws IOException {
    if (ports.containsKey(listener)) return;
    try (var bound =
        shared
            .socketFactory()
            .openServerSocket(
                listener,
                new InetSocketAddress(
                    "localhost", wanted == 0 ? NEXT_PORT.getAndIncrement() : wanted),
                1,
                -1)) {
      ports.put(listener, bound.socket().getLocalPort());
    }
  }

  private static String text(Object value) {
    if (value instanceof Collection<?> list)
      return list.stream().map(Node::text).collect(Collectors.joining(","));
    if (value instanceof org.apache.kafka.common.config.types.Password password)
      return password.value();
    return value instanceof Class<?> type ? type.getName() : String.valueOf(value);
  }

  void stop(boolean isGraceful) throws Exception {
    for (LoginProxy proxy : proxies.values()) proxy.close();
    Process stopping = process;
    if (stopping == null) return;
    if (hasStarted && !stopping.isAlive())
      job.notes.add("node " + id + " had exited with " + stopping.exitValue());
    process = null;
    if (isGraceful) stopping.destroy();
    if (isGraceful && !stopping.waitFor(40, TimeUnit.SECONDS))
      job.notes.add("node " + id + " did not stop in 40 s");
    stopping.destroyForcibly().waitFor();
    Utils.closeQuietly(socket, "probe");
    socket = null;
  }

  MetadataResponseData metadata() throws IOException {
    return send(new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false), 12);
  }

  /** Sends a request to this node. */
  @SuppressWarnings("unchecked")
  synchronized <T extends ApiMessage> T send(ApiMessage request, int version) throws IOException {
    try {
      if (socket == null || expires) {
        Utils.closeQuietly(socket, "probe");
        socket = new Socket("127.0.0.1", ports.get(probeListener));
        socket.setSoTimeout(30000);
        if (probeListener.equals(PROBE)) Wire.authenticate(socket, "harness");
      }
      return (T) Wire.send(socket, request, version);
    } catch (IOException e) {
      Utils.closeQuietly(socket, "probe");
      socket = null;
      throw e;
    }
  }
}
