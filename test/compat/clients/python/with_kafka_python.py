"""The client program for kafka-python."""

from kafka import KafkaConsumer, KafkaProducer
from lines import batches, end_of_input, print_record, run


def send(producer, topic, records):
    for future in [producer.send(topic, value, key) for key, value in records]:
        future.get()


def produce(bootstrap, topic):
    producer = KafkaProducer(bootstrap_servers=bootstrap.split(","), enable_idempotence=True)
    for _, records in batches():
        send(producer, topic, records)
    producer.close()


def transact(bootstrap, topic):
    producer = KafkaProducer(bootstrap_servers=bootstrap.split(","), transactional_id=topic)
    producer.init_transactions()
    for verb, records in batches():
        producer.begin_transaction()
        send(producer, topic, records)
        if verb == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()
    producer.close()


def consume(bootstrap, topic):
    consumer = KafkaConsumer(
        topic,
        bootstrap_servers=bootstrap.split(","),
        group_id=topic,
        auto_offset_reset="earliest",
        isolation_level="read_committed",
    )
    closed = end_of_input()
    while not closed.is_set():
        for messages in consumer.poll(timeout_ms=500).values():
            for message in messages:
                print_record(message.partition, message.offset, message.key, message.value)
    consumer.close()


run(produce=produce, transact=transact, consume=consume)
