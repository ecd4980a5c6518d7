"""Repeats every kind of operation with librdkafka at its defaults. See real-clients.ts for the protocol."""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicCollection, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap, topic, *keys = sys.argv[1:]
config = {'bootstrap.servers': bootstrap, 'log_level': 0}
partitions = range(6)
value = b'x' * 100
thread = threading.local()


def lane(operation, name):
    os.write(1, f'{operation}\t{name}\n'.encode())
    return lambda: os.write(1, f'{operation}\t{name}\t{time.time() * 1000:.0f}\t{thread.idle_ms}\n'.encode())


def repeat(seconds, step):
    def loop():
        thread.idle_ms = round(seconds * 1000)
        while True:
            try:
                step()
            except KafkaException as error:
                print(error, file=sys.stderr)
                time.sleep(0.1)
            else:
                time.sleep(seconds)

    threading.Thread(target=loop, daemon=True).start()


def write():
    producer = Producer(config)
    lanes = [lane('writes', partition) for partition in partitions]
    done = lambda error, sent: error or lanes[sent.partition()]()
    repeat(0.1, lambda: [producer.produce(topic, value, partition=at, on_delivery=done) for at in partitions])
    repeat(0, lambda: producer.poll(1))


def transact(name, transactional_id):
    producer = Producer({**config, 'transactional.id': transactional_id})
    done = lane('transactions', name)
    producer.init_transactions()

    def step():
        producer.begin_transaction()
        try:
            for partition in partitions:
                producer.produce(topic, value, partition=partition)
            producer.commit_transaction()
            done()
        except KafkaException:
            producer.abort_transaction()
            raise

    repeat(0.1, step)


def consume(protocol, name, group):
    consumer = Consumer({**config, 'group.id': group, 'group.protocol': protocol})
    lanes = [lane(f'{protocol} group', f'{name}/{partition}') for partition in partitions]
    committed = lane('commits', f'{protocol}{name}')
    consumer.subscribe([topic])

    def step():
        records = [record for record in consumer.consume(1000, 0.1) if not record.error()]
        for partition in {record.partition() for record in records}:
            lanes[partition]()
        if records:
            consumer.commit(message=records[-1], asynchronous=False)
            committed()

    repeat(0, step)


def administer(name, idle_group):
    producer = Producer(config)
    for _ in range(5000):
        producer.produce(f'{topic}-idle', b'x', partition=name)
    producer.flush()

    def start(operation, *calls):
        # Each client starts at another node, so that every node has an admin client.
        admin = AdminClient({**config, 'bootstrap.servers': bootstrap.split(',')[name]})
        done, numbers = lane(operation, name), itertools.count(1)

        def step():
            number = next(numbers)
            try:
                for call in calls:
                    for future in call(admin, number).values():
                        future.result()
            except KafkaException:
                # The admin client keeps using a cached leader after NOT_LEADER_OR_FOLLOWER.
                admin.list_topics(f'{topic}-idle', 1)
                raise
            done()

        repeat(0.5, step)

    # A consumer requires stable offsets, because its default isolation level is read_committed.
    # The admin client crashes when its coordinator moves (confluentinc/librdkafka#5040).
    consumer, fetched = Consumer({**config, 'group.id': idle_group}), lane('stable offsets', name)
    repeat(0.2, lambda: (consumer.committed([TopicPartition(topic, 0)]), fetched()))
    # By default, the admin client waits 60 s for a dead leader instead of looking for its successor.
    idle = lambda n: [TopicPartition(f'{topic}-idle', name, n)]
    start('DeleteRecords', lambda admin, n: admin.delete_records(idle(n), request_timeout=1))
    start(
        'topics',
        lambda admin, n: admin.create_topics([NewTopic(f'{topic}-{name}-{n}', 1, 2)]),
        lambda admin, n: admin.describe_topics(TopicCollection([f'{topic}-{name}-{n}'])),
    )


write()
for index, names in enumerate(keys):
    transactional, classic, modern, idle = names.split(',')
    transact(index, transactional)
    consume('classic', index, classic)
    consume('consumer', index, modern)
    administer(index, idle)
os.write(1, b'started\n')
sys.stdin.read()
os._exit(0)
