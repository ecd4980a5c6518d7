"""Makes calls with librdkafka at its defaults. See library.ts for the protocol."""
import os
import queue
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

clients = {}


def client(name, create):
    if name not in clients:
        clients[name] = create()
    return clients[name]


def write(name, config, topic, partition, value):
    producer, reports = client(name, lambda: Producer(config)), queue.Queue()
    producer.produce(topic, value, partition=int(partition), on_delivery=lambda *report: reports.put(report))
    while reports.empty():
        producer.poll(0.05)
    error, sent = reports.get()
    if error:
        raise KafkaException(error)
    return sent.offset()


def retrying(call):
    while True:
        try:
            return call()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def transact(name, config, topic, transactional_id, value):
    def create():
        created = Producer({**config, 'transactional.id': transactional_id})
        retrying(created.init_transactions)
        return created

    producer = client(name, create)
    try:
        producer.begin_transaction()
        for partition in range(3):
            producer.produce(topic, value, partition=partition)
        retrying(producer.commit_transaction)
        return 'committed'
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
        retrying(producer.abort_transaction)
        return f'aborted {error.args[0].name()}'


def consume(name, config, topic):
    def create():
        created = Consumer({**config, 'group.id': topic, 'auto.offset.reset': 'earliest'})
        created.subscribe([topic])
        return created

    records = client(name, create).consume(1000, 0.2)
    values = [record.value().decode() for record in records if not record.error()]
    if records and not values:
        raise KafkaException(records[0].error())
    return ','.join(values)


def end(name, config, topic, partition):
    consumer = client(name, lambda: Consumer({**config, 'group.id': name, 'isolation.level': 'read_uncommitted'}))
    return consumer.get_watermark_offsets(TopicPartition(topic, int(partition)), timeout=60)[1]


def create(name, config, topic):
    client(name, lambda: AdminClient(config)).create_topics([NewTopic(topic, 1, 2)])[topic].result()


def describe(name, config, topic):
    described = client(name, lambda: AdminClient(config)).list_topics(topic, timeout=60).topics[topic]
    if described.error:
        raise KafkaException(described.error)
    return len(described.partitions)


def close(name, _config):
    clients.pop(name, None)


calls = {call.__name__: call for call in [write, transact, consume, end, create, describe, close]}
output = threading.Lock()


def run(number, call, name, bootstrap, *args):
    try:
        result = f'ok {calls[call](name, {"bootstrap.servers": bootstrap, "log_level": 0}, *args)}'
    except Exception as error:
        result = 'error ' + ' '.join(str(error).split())
    with output:
        print(number, result, flush=True)


for line in sys.stdin:
    threading.Thread(target=run, args=line.split(), daemon=True).start()
os._exit(0)
