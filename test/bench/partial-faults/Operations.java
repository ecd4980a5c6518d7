import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Repeats every kind of operation with Kafka's Java client at its defaults. See real-clients.ts for the protocol. */
public class Operations {
  interface Step { void run() throws Exception; }

  static String bootstrap, topic;
  static final int PARTITIONS = 6;
  static final byte[] VALUE = new byte[100];
  /** The time for which the current thread sleeps between two operations. */
  static final ThreadLocal<Integer> IDLE_MS = ThreadLocal.withInitial(() -> 0);
  static final Duration POLL = Duration.ofMillis(100);

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    topic = args[1];
    write();
    share();
    for (int lane = 0; lane < 3; lane++) {
      String[] keys = args[2 + lane].split(",");
      transact(lane, keys[0]);
      consume("classic", lane, keys[1]);
      consume("consumer", lane, keys[2]);
      administer(lane, keys[3]);
    }
    System.out.println("started");
    System.in.read();
    Runtime.getRuntime().halt(0);
  }

  static Map<String, Object> config(String... pairs) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
    for (int i = 0; i < pairs.length; i += 2) config.put(pairs[i], pairs[i + 1]);
    return config;
  }

  static Runnable lane(String operation, Object name) {
    System.out.println(operation + "\t" + name);
    return () -> System.out.println(operation + "\t" + name + "\t" + System.currentTimeMillis() + "\t" + IDLE_MS.get());
  }

  static List<Runnable> lanes(String operation, Object name) {
    List<Runnable> lanes = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) lanes.add(lane(operation, name + "/" + partition));
    return lanes;
  }

  static void repeat(int intervalMs, Step step) {
    Executors.newSingleThreadExecutor().submit(() -> {
      IDLE_MS.set(intervalMs);
      while (true) {
        try {
          step.run();
          Thread.sleep(intervalMs);
        } catch (Exception error) {
          System.err.println(error);
          Thread.sleep(100);
        }
      }
    });
  }

  static KafkaProducer<byte[], byte[]> producer(String... pairs) {
    return new KafkaProducer<>(config(pairs), new ByteArraySerializer(), new ByteArraySerializer());
  }

  static void write() {
    var producer = producer();
    var lanes = lanes("writes", "");
    repeat(100, () -> {
      for (int partition = 0; partition < PARTITIONS; partition++)
        producer.send(new ProducerRecord<>(topic, partition, null, VALUE), (sent, error) -> {
          if (error == null) lanes.get(sent.partition()).run();
        });
    });
  }

  static void transact(int lane, String id) {
    var producer = producer("transactional.id", id);
    var done = lane("transactions", lane);
    producer.initTransactions();
    repeat(100, () -> {
      producer.beginTransaction();
      try {
        for (int partition = 0; partition < PARTITIONS; partition++)
          producer.send(new ProducerRecord<>(topic, partition, null, VALUE));
        producer.commitTransaction();
        done.run();
      } catch (RuntimeException error) {
        producer.abortTransaction();
        throw error;
      }
    });
  }

  static void consume(String protocol, int lane, String group) {
    var config = config("group.id", group, "group.protocol", protocol, "isolation.level", "read_committed");
    var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    var lanes = lanes(protocol + " group", lane);
    var committed = lane("commits", protocol + lane);
    consumer.subscribe(List.of(topic));
    repeat(100, () -> {
      var records = consumer.poll(POLL);
      for (var partition : records.partitions()) lanes.get(partition.partition()).run();
      if (records.isEmpty()) return;
      consumer.commitSync();
      committed.run();
    });
  }

  static void share() {
    var config = config("group.id", topic + "-share");
    var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    var lanes = lanes("share group", "");
    consumer.subscribe(List.of(topic));
    repeat(20, () -> consumer.poll(POLL).partitions().forEach(partition -> lanes.get(partition.partition()).run()));
  }

  static void administer(int lane, String idleGroup) throws Exception {
    var idle = new TopicPartition(topic + "-idle", lane);
    try (var producer = producer()) {
      for (int i = 0; i < 5000; i++) producer.send(new ProducerRecord<>(idle.topic(), lane, null, new byte[1]));
    }
    // Each client starts at another node, so that every node has an admin client.
    var config = config("bootstrap.servers", bootstrap.split(",")[lane]);
    Admin offsets = Admin.create(config), deletions = Admin.create(config), topics = Admin.create(config);
    Runnable fetched = lane("stable offsets", lane), deleted = lane("DeleteRecords", lane), listed = lane("topics", lane);
    int[] counts = new int[2];
    repeat(200, () -> {
      offsets.listConsumerGroupOffsets(idleGroup, new ListConsumerGroupOffsetsOptions().requireStable(true)).all().get();
      fetched.run();
    });
    repeat(200, () -> {
      deletions.deleteRecords(Map.of(idle, RecordsToDelete.beforeOffset(++counts[0]))).all().get();
      deleted.run();
    });
    repeat(500, () -> {
      String name = topic + "-" + lane + "-" + counts[1]++;
      topics.createTopics(List.of(new NewTopic(name, 1, (short) 2))).all().get();
      topics.describeTopics(List.of(name)).allTopicNames().get();
      listed.run();
    });
  }
}
