package samsa.upstream;

import java.lang.reflect.Method;
import java.util.*;
import java.util.concurrent.*;
import kafka.server.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.*;
import org.apache.kafka.storage.internals.log.*;
import samsa.upstream.Hooks.*;

/**
 * Implements the methods of BrokerServer and ControllerServer that tests call, with requests to the
 * Samsa node in their place.
 */
final class Internals {
  private static final Set<String> METHODS =
      Set.of(
          "startup",
          "shutdown",
          "awaitShutdown",
          "isShutdown",
          "brokerState",
          "boundPort",
          "socketServer",
          "metadataCache",
          "replicaManager",
          "logManager",
          "dataPlaneRequestProcessor",
          "authorizerPlugin",
          "groupCoordinator",
          "controller",
          "raftManager",
          "loader",
          "quotaManagers",
          "brokerTopicStats",
          "credentialProvider",
          "lifecycleManager",
          "transactionCoordinator");
  private static final Map<List<Object>, Node> NODES = new ConcurrentHashMap<>();
  private static final Map<Object, Node> BY_SERVER = new ConcurrentHashMap<>();

  static boolean owns(Object self, String method) {
    return METHODS.contains(method)
        && (self instanceof BrokerServer
            || self instanceof ControllerServer
            || self instanceof SharedServer);
  }

  private static Node nodeOf(Object server) {
    SharedServer shared =
        server instanceof BrokerServer broker
            ? broker.sharedServer()
            : ((ControllerServer) server).sharedServer();
    boolean isCombined =
        shared.brokerConfig().processRoles().size() == 2 && !Job.current().splitsRoles;
    String roles =
        isCombined ? "broker,controller" : server instanceof BrokerServer ? "broker" : "controller";
    return NODES.computeIfAbsent(List.of(shared, roles), key -> new Node(shared, roles));
  }

  private static Object missing(String what) {
    throw new NotApplicable("broker internals: " + what);
  }

  private static StandIn only(String pattern, Object result) {
    return (method, args) -> method.matches(pattern) ? result : missing(method);
  }

  static Object handle(Object server, String method, Object[] args) throws Exception {
    // Waits for the metadata to spread end at once: Samsa promises that when a change returns.
    if (method.equals("loader")) return only("lastAppliedOffset", Long.MAX_VALUE);
    if (method.equals("raftManager")) return (StandIn) (name, arguments) -> raftManager(name);
    Node node = BY_SERVER.computeIfAbsent(server, Internals::nodeOf);
    return switch (method) {
      case "startup" -> start(server, node);
      case "shutdown" -> stop(node);
      case "awaitShutdown" -> null;
      case "isShutdown" -> !node.isRunning();
      case "brokerState" -> node.isRunning() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
      case "boundPort" -> node.ports.getOrDefault(((ListenerName) args[0]).value(), -1);
      case "brokerId", "localBrokerId" -> node.id;
      case "clusterId" -> node.shared.clusterId();
      case "config" -> node.shared.brokerConfig();
      case "socketServer",
          "replicaManager",
          "logManager",
          "dataPlaneRequestProcessor",
          "groupCoordinator",
          "controller" ->
          (StandIn) (name, arguments) -> handle(server, name, arguments);
      case "metadataCache" ->
          (StandIn)
              (name, arguments) ->
                  name.equals("topicConfig")
                      ? topicConfig(node, (String) arguments[0])
                      : name.matches(".*[cC]onfig|features|metadataVersion|describeClientQuotas")
                          ? missing("metadataCache." + name)
                          : invoke(metadataCache(node), name, arguments);
      case "isConsumerGroupProtocolEnabled" ->
          node.shared
              .brokerConfig()
              .getList("group.coordinator.rebalance.protocols")
              .contains("consumer");
      case "groupMetadataTopicConfigs" -> Map.of("cleanup.policy", "compact");
      case "liveLogDirs" -> List.of();
      case "getLog", "localLog" -> log(node, (TopicPartition) args[0]);
      case "localLogOrException" -> log(node, (TopicPartition) args[0]).orElseThrow();
      case "onlinePartition" -> partition(node, (TopicPartition) args[0]);
      case "authorizerPlugin" -> authorizer(node);
      case "waitForReadyBrokers" -> CompletableFuture.completedFuture(null);
      case "findAllTopicIds" ->
          CompletableFuture.completedFuture(
              node.anyBroker().metadata().topics().stream()
                  .collect(
                      java.util.stream.Collectors.toMap(
                          topic -> topic.name(), topic -> topic.topicId())));
      case "isActive" -> quorumLeader(node).isLeader(node.id);
      default -> missing(method);
    };
  }

  private static Object raftManager(String method) throws Exception {
    return switch (method) {
      case "raftLog" -> only("endOffset", new LogOffsetMetadata(1));
      case "client" -> only("leaderAndEpoch", quorumLeader(Job.current().nodes.get(0)));
      default -> missing(method);
    };
  }

  private static LeaderAndEpoch quorumLeader(Node node) throws Exception {
    var request =
        DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0));
    DescribeQuorumResponseData response = node.anyBroker().send(request, 1);
    var quorum = response.topics().get(0).partitions().get(0);
    Job job = node.job;
    // The test does not know that a broker hosts its controller.
    boolean isHosted = job.guest != null && job.host != null && job.host.id == quorum.leaderId();
    int leader = isHosted ? job.guest.id : quorum.leaderId();
    return new LeaderAndEpoch(
        quorum.errorCode() == 0 ? OptionalInt.of(leader) : OptionalInt.empty(),
        quorum.leaderEpoch());
  }

  private static Object start(Object server, Node node) throws Exception {
    if (server instanceof ControllerServer controller && node.ports.isEmpty())
      node.format.set(controller.bootstrapMetadata());
    if (server instanceof BrokerServer) Thread.sleep(50);
    // Only the Scala harness starts a controller before it knows the voters.
    boolean isGuest =
        !node.shared.controllerQuorumVotersFuture().isDone()
            && node.job.mayCombine()
            && !node.job.splitsRoles;
    if (isGuest) node.awaitHost();
    else node.start();
    if (server instanceof ControllerServer controller)
      controller
          .socketServerFirstBoundPortFuture()
          .complete(node.ports.get(controller.config().controllerListenerNames().get(0)));
    return null;
  }

  private static Object stop(Node node) throws Exception {
    boolean isTeardown =
        Thread.currentThread().getName().startsWith("kafka-cluster-test-kit")
            || StackWalker.getInstance()
                .walk(
                    frames ->
                        frames.anyMatch(
                            f -> f.getMethodName().matches(".*shutdownServers.*|tearDown")));
    if (!isTeardown && (node.roles.contains(",") || node == node.job.guest)) {
      node.job.needsSplit = true;
      throw new NotApplicable("stops one role of a combined node");
    }
    node.stop(!isTeardown);
    return null;
  }

  private static Object invoke(Object target, String name, Object[] args) throws Exception {
    for (Method method : target.getClass().getMethods()) {
      try {
        if (method.getName().equals(name)) return method.invoke(target, args);
      } catch (IllegalArgumentException otherOverload) {
        // The next method of this name may fit.
      }
    }
    return missing(name);
  }

  /** Kafka's own cache, filled from the node's Metadata response. */
  private static KRaftMetadataCache metadataCache(Node node) throws Exception {
    MetadataResponseData metadata = node.anyBroker().metadata();
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(new FeatureLevelRecord().setName("metadata.version").setFeatureLevel((short) 30));
    DescribeClusterResponseData registered =
        node.anyBroker().send(new DescribeClusterRequestData().setIncludeFencedBrokers(true), 2);
    for (Node broker : node.cluster().filter(Node::isBroker).toList()) {
      if (registered.brokers().find(broker.id) == null) continue;
      var alive = metadata.brokers().find(broker.id);
      var record =
          new RegisterBrokerRecord()
              .setBrokerId(broker.id)
              .setFenced(alive == null)
              .setRack(alive == null ? null : alive.rack());
      broker.ports.forEach(
          (name, port) ->
              record
                  .endPoints()
                  .add(
                      new RegisterBrokerRecord.BrokerEndpoint()
                          .setName(name)
                          .setHost("localhost")
                          .setPort(port)));
      delta.replay(record);
    }
    for (var topic : metadata.topics()) {
      delta.replay(new TopicRecord().setName(topic.name()).setTopicId(topic.topicId()));
      for (var p : topic.partitions())
        delta.replay(
            new PartitionRecord()
                .setTopicId(topic.topicId())
                .setPartitionId(p.partitionIndex())
                .setLeader(p.leaderId())
                .setLeaderEpoch(p.leaderEpoch())
                .setReplicas(p.replicaNodes())
                .setIsr(p.isrNodes()));
    }
    var cache = new KRaftMetadataCache(node.id, () -> KRaftVersion.KRAFT_VERSION_1);
    cache.setImage(delta.apply(MetadataProvenance.EMPTY));
    return cache;
  }

  /** Returns the configs that are set for a topic. */
  private static Properties topicConfig(Node node, String topic) throws Exception {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType((byte) 2)
            .setResourceName(topic)
            .setConfigurationKeys(null);
    DescribeConfigsResponseData response =
        node.send(new DescribeConfigsRequestData().setResources(List.of(resource)), 4);
    var configs = new Properties();
    for (var entry : response.results().get(0).configs())
      if (entry.configSource() == DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG.id())
        configs.put(entry.name(), entry.value());
    return configs;
  }

  private static Optional<UnifiedLog> log(Node node, TopicPartition tp) throws Exception {
    if (!node.isRunning()) missing("log of a stopped broker");
    DescribeLogDirsResponseData dirs =
        node.send(new DescribeLogDirsRequestData().setTopics(null), 4);
    var replica =
        dirs.results().get(0).topics().stream()
            .filter(topic -> topic.name().equals(tp.topic()))
            .flatMap(topic -> topic.partitions().stream())
            .filter(p -> p.partitionIndex() == tp.partition())
            .findFirst();
    if (replica.isEmpty()) return Optional.empty();
    return Optional.of(
        Hooks.standIn(
            UnifiedLog.class,
            (method, args) ->
                switch (method) {
                  case "logStartOffset" -> offset(node, tp, ListOffsetsRequest.EARLIEST_TIMESTAMP);
                  case "logEndOffset", "highWatermark" ->
                      offset(node, tp, ListOffsetsRequest.LATEST_TIMESTAMP);
                  case "size" -> replica.get().partitionSize();
                  case "parentDir" -> dirs.results().get(0).logDir();
                  case "dir" -> new java.io.File(dirs.results().get(0).logDir(), tp.toString());
                  default -> missing("log." + method);
                }));
  }

  private static long offset(Node node, TopicPartition tp, long timestamp) throws Exception {
    var partition =
        new ListOffsetsRequestData.ListOffsetsPartition()
            .setPartitionIndex(tp.partition())
            .setTimestamp(timestamp);
    var topic =
        new ListOffsetsRequestData.ListOffsetsTopic()
            .setName(tp.topic())
            .setPartitions(List.of(partition));
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID)
            .setTopics(List.of(topic));
    return node.<ListOffsetsResponseData>send(request, 7)
        .topics()
        .get(0)
        .partitions()
        .get(0)
        .offset();
  }

  private static Optional<?> partition(Node node, TopicPartition tp) throws Exception {
    Optional<UnifiedLog> log = node.isRunning() ? log(node, tp) : Optional.empty();
    if (log.isEmpty()) return log;
    var state = metadataCache(node).getLeaderAndIsr(tp.topic(), tp.partition());
    boolean isLeader = state.isPresent() && state.get().leader() == node.id;
    return Optional.of(
        Hooks.standIn(
            kafka.cluster.Partition.class,
            (method, args) ->
                switch (method) {
                  case "isLeader" -> isLeader;
                  case "leaderLogIfLocal" -> log.filter(any -> isLeader);
                  case "log" -> log;
                  case "leaderReplicaIdOpt" -> state.map(LeaderAndIsr::leader);
                  case "getLeaderEpoch" -> state.orElseThrow().leaderEpoch();
                  default -> missing("partition." + method);
                }));
  }

  private static Optional<?> authorizer(Node node) throws Exception {
    if (node.shared.brokerConfig().getString("authorizer.class.name").isEmpty())
      return Optional.empty();
    Authorizer authorizer = Hooks.standIn(Authorizer.class, new Acls(node));
    return Optional.of(Plugin.wrapInstance(authorizer, null, "authorizer.class.name"));
  }
}
