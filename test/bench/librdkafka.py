"""Generates load with librdkafka, which many Kafka clients are built on. Takes a job and prints its result as JSON."""

import json
import os
import struct
import sys
import threading
import time

from confluent_kafka import Consumer, Producer, TopicPartition


def connect(producer, topic):
    """Writes an empty record to each partition, so that connecting and getting a producer id are not measured."""
    for partition in producer.list_topics(topic, 30).topics[topic].partitions:
        producer.produce(topic, b"", partition=partition)
    producer.flush(30)


def produce(servers, topic, partitions, acks, recordBytes, batchBytes, codec, seconds, settings=None):
    """Writes as fast as possible for some seconds."""
    producer = Producer(
        {
            "bootstrap.servers": servers,
            "acks": acks,
            "enable.idempotence": acks == -1,
            "linger.ms": 5,
            "batch.size": batchBytes,
            "compression.type": codec,
            "queue.buffering.max.messages": 200_000,
            "queue.buffering.max.kbytes": 32_768,
            **(settings or {}),
        }
    )
    failures = []

    def delivered(error, _):
        if error is not None:
            failures.append(str(error))

    connect(producer, topic)
    value = os.urandom(recordBytes)
    records = 0
    begun = time.monotonic()
    while time.monotonic() - begun < seconds:
        for _ in range(200):
            while True:
                try:
                    producer.produce(topic, value, partition=records % partitions, on_delivery=delivered)
                    break
                except BufferError:
                    producer.poll(0.01)
            records += 1
        producer.poll(0)
    producer.flush(120)
    if failures:
        sys.exit(f"{len(failures)} records failed: {failures[0]}")
    return {"bytes": records * recordBytes, "seconds": time.monotonic() - begun}


def round_trips(servers, topic, recordBytes, seconds, settings=None):
    """Writes one record at a time, each after the acknowledgement of the previous one."""
    producer = Producer(
        {"bootstrap.servers": servers, "acks": -1, "enable.idempotence": True, "linger.ms": 0, "socket.nagle.disable": True}
        | (settings or {})
    )
    value = os.urandom(recordBytes)

    def write():
        errors = []
        producer.produce(topic, value, partition=0, on_delivery=lambda error, _: errors.append(error))
        while not errors:
            producer.poll(1)
        if errors[0] is not None:
            sys.exit(str(errors[0]))

    connect(producer, topic)
    records = 0
    begun = time.monotonic()
    while time.monotonic() - begun < seconds:
        write()
        records += 1
    return {"records": records, "seconds": time.monotonic() - begun}


def consume(servers, topic, partitions, bytes):
    """Reads a topic that has this many bytes."""
    consumer = Consumer(
        {
            "bootstrap.servers": servers,
            "group.id": topic,
            "enable.auto.commit": False,
            "fetch.max.bytes": 52_428_800,
            "max.partition.fetch.bytes": 4_194_304,
            "queued.max.messages.kbytes": 131_072,
            # By default, librdkafka pauses for a second when its queue is full.
            "fetch.queue.backoff.ms": 10,
        }
    )
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
    read = 0
    begun = time.monotonic()
    while read < bytes:
        messages = consumer.consume(5000, 0.1)
        read += sum(len(message) for message in messages if message.error() is None)
        if time.monotonic() - begun > 120:
            sys.exit(f"read {read} of {bytes} bytes in two minutes")
    seconds = time.monotonic() - begun
    consumer.close()
    return {"bytes": read, "seconds": seconds}


def latency(servers, topic, partitions, recordBytes, recordsPerSecond, warmUpSeconds, seconds):
    """Writes at a constant rate. Latency counts from when a record is due, so a pause affects every delayed record."""
    consumer = Consumer({"bootstrap.servers": servers, "group.id": topic, "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
    skipped = int(recordsPerSecond * warmUpSeconds)
    total = skipped + int(recordsPerSecond * seconds)
    acknowledged, consumed = [], []

    def read():
        for _ in range(total):
            # Poll one message at a time, because consume() would wait for a full batch.
            while (message := consumer.poll(1)) is None or message.error() is not None or not message.value():
                if ended.is_set():
                    return
            number, due = struct.unpack_from("<qd", message.value())
            if number >= skipped:
                consumed.append(1000 * (time.monotonic() - due))

    def on_delivery(number, due):
        def delivered(error, _):
            if error is not None:
                sys.exit(str(error))
            if number >= skipped:
                acknowledged.append(1000 * (time.monotonic() - due))

        return delivered

    ended = threading.Event()
    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    producer = Producer({"bootstrap.servers": servers, "acks": -1, "enable.idempotence": True, "linger.ms": 0})
    connect(producer, topic)
    padding = b"x" * max(0, recordBytes - 16)
    begun = time.monotonic() + 0.2
    for number in range(total):
        due = begun + number / recordsPerSecond
        while (left := due - time.monotonic()) > 0:
            producer.poll(min(left, 0.001))
        value = struct.pack("<qd", number, due) + padding
        producer.produce(topic, value, partition=number % partitions, on_delivery=on_delivery(number, due))
        if number % 32 == 0:
            producer.poll(0)
    producer.flush(60)
    reader.join(10)
    ended.set()
    reader.join()
    consumer.close()
    return {"acknowledged": acknowledged, "consumed": consumed}


job = json.loads(sys.argv[1])
jobs = {"produce": produce, "round_trips": round_trips, "consume": consume, "latency": latency}
print(json.dumps(jobs[job.pop("deed")](**job)))
