"""The client program for confluent-kafka, which wraps librdkafka."""

from confluent_kafka import Consumer, KafkaException, Producer
from lines import batches, end_of_input, print_record, run


def send(producer, topic, records):
    errors = []
    for key, value in records:
        producer.produce(topic, value, key, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    for error in filter(None, errors):
        raise KafkaException(error)


def produce(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    for _, records in batches():
        send(producer, topic, records)


def probe(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap, "message.timeout.ms": 2000, "reconnect.backoff.max.ms": 200})
    for _, records in batches():
        try:
            send(producer, topic, records)
        except KafkaException as error:
            print("failed", error)


def transact(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
    producer.init_transactions()
    for verb, records in batches():
        producer.begin_transaction()
        send(producer, topic, records)
        if verb == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()


def consume(bootstrap, topic):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    closed = end_of_input()
    while not closed.is_set():
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error() is not None:
            raise KafkaException(message.error())
        print_record(message.partition(), message.offset(), message.key(), message.value())
    consumer.close()


run(produce=produce, probe=probe, transact=transact, consume=consume)
