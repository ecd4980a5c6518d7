import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs the workloads of applications.ts. Reads one job from each line of the input, and prints its result as JSON:
 * `open TOPIC KIND SERVERS INSTANCES`, `run TOPIC SECONDS` or `close TOPIC`.
 */
public class JavaApplications {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    var byTopic = new HashMap<String, List<Instance>>();
    for (String line; (line = input.readLine()) != null; ) {
      String[] job = line.split(" ");
      var instances = byTopic.computeIfAbsent(job[1], topic -> new ArrayList<>());
      long begun = System.nanoTime();
      long operations = 0;
      if (job[0].equals("run")) operations = run(instances, begun + (long) (Double.parseDouble(job[2]) * 1e9));
      else if (job[0].equals("close")) for (var instance : byTopic.remove(job[1])) instance.close();
      else while (instances.size() < Integer.parseInt(job[4])) instances.add(new Instance(job[2], job[3], new TopicPartition(job[1], instances.size())));
      System.out.println("{\"operations\":" + operations + ",\"seconds\":" + (System.nanoTime() - begun) / 1e9 + "}");
    }
  }

  static long run(List<Instance> instances, long deadline) throws Exception {
    var threads = Executors.newFixedThreadPool(instances.size());
    try {
      var loops = instances.stream().<Callable<Long>>map(instance -> () -> instance.runUntil(deadline)).toList();
      long operations = 0;
      for (var result : threads.invokeAll(loops)) operations += result.get();
      return operations;
    } finally {
      threads.shutdown();
    }
  }

  /** One instance of an application, which performs one operation at a time. */
  static class Instance {
    final String kind;
    final TopicPartition partition;
    final short replicas;
    Admin admin;
    KafkaProducer<byte[], byte[]> producer;
    KafkaConsumer<byte[], byte[]> consumer;
    long completed;

    Instance(String kind, String servers, TopicPartition partition) {
      this.kind = kind;
      this.partition = partition;
      replicas = (short) Math.min(3, servers.split(",").length);
      var config = new HashMap<String, Object>(Map.of("bootstrap.servers", servers, "linger.ms", "0"));
      if (kind.equals("transactions")) config.put("transactional.id", partition.toString());
      if (kind.equals("topics")) admin = Admin.create(config);
      else producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
      if (kind.equals("transactions")) producer.initTransactions();
      else if (!kind.equals("services")) return;
      config.putAll(Map.of("group.id", partition.toString(), "enable.auto.commit", "false", "auto.offset.reset", "earliest"));
      consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumer.assign(List.of(partition));
    }

    long runUntil(long deadline) throws Exception {
      long before = completed;
      for (; System.nanoTime() < deadline; completed++)
        switch (kind) {
          case "services" -> receiveAndCommit();
          case "transactions" -> transact();
          case "flushed-writes" -> producer.send(recordFor(0)).get();
          case "topics" -> createAndDelete(partition + "-" + completed);
          default -> throw new IllegalArgumentException("There is no workload " + kind);
        }
      return completed - before;
    }

    ProducerRecord<byte[], byte[]> recordFor(int shift) {
      return new ProducerRecord<>(partition.topic(), partition.partition() + shift, null, new byte[200]);
    }

    void receiveAndCommit() throws Exception {
      var acknowledgement = producer.send(recordFor(0));
      // If the write has failed, `get` throws and ends the loop.
      while (consumer.poll(Duration.ofSeconds(1)).count() == 0) acknowledgement.get();
      consumer.commitSync();
    }

    void transact() {
      producer.beginTransaction();
      for (int shift = 0; shift < 3; shift++) producer.send(recordFor(shift));
      producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(completed)), consumer.groupMetadata());
      producer.commitTransaction();
    }

    void createAndDelete(String topic) throws Exception {
      admin.createTopics(List.of(new NewTopic(topic, 3, replicas))).all().get();
      admin.deleteTopics(List.of(topic)).all().get();
    }

    void close() throws Exception {
      for (var client : new AutoCloseable[] {admin, producer, consumer}) if (client != null) client.close();
    }
  }
}
