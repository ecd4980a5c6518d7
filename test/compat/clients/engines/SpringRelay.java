import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** Copies orders to invoices with a transactional listener container. The argument is the bootstrap address. */
public class SpringRelay {
  public static void main(String[] args) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", args[0], "group.id", "billing", "auto.offset.reset", "earliest");
    var producers = new DefaultKafkaProducerFactory<>(config, new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix("billing-");
    var template = new KafkaTemplate<>(producers);
    BatchMessageListener<String, String> listener =
        orders -> orders.forEach(order -> template.send("invoices", order.key(), order.value()));
    var properties = new ContainerProperties("orders");
    properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    properties.setMessageListener(listener);
    var consumers = new DefaultKafkaConsumerFactory<>(config, new StringDeserializer(), new StringDeserializer());
    new KafkaMessageListenerContainer<>(consumers, properties).start();
  }
}
