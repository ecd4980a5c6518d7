import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a record to the partition in each line of stdin, and prints a line when it is acknowledged. */
public class Writer {
  public static void main(String[] args) throws Exception {
    var text = new StringSerializer();
    Map<String, Object> configs = Map.of("bootstrap.servers", args[0]);
    try (var producer = new KafkaProducer<>(configs, text, text)) {
      for (var input = new Scanner(System.in); input.hasNextInt(); ) {
        producer.send(new ProducerRecord<>("failover", input.nextInt(), null, "x")).get();
        System.out.println("result: ok");
      }
    }
  }
}
