"""The Python services of the verdict benchmark. The argument names one, and BUG=1 plants its bug."""

import json
import os
import sqlite3
import sys
import urllib.error
import urllib.request

from confluent_kafka import Consumer, KafkaException, Producer

has_bug = os.environ["BUG"] == "1"
servers = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}


def batches(reset="earliest"):
    """Yields the orders of each poll, and commits them when the caller continues."""
    consumer = Consumer({**servers, "group.id": "shop", "auto.offset.reset": reset, "enable.auto.commit": False})
    consumer.subscribe(["orders"])
    while True:
        messages = [message for message in consumer.consume(100, 0.05) if message.error() is None]
        if not messages:
            continue
        yield [json.loads(message.value()) for message in messages]
        try:
            consumer.commit(asynchronous=False)
        except KafkaException as error:
            print("The commit failed, so the batch may be delivered again:", error, flush=True)


def copy(orders, config, on_error):
    producer = Producer({**servers, "enable.idempotence": True, **config})
    for batch in orders:
        for order in batch:
            producer.produce("invoices", json.dumps(order), on_delivery=lambda error, _: error and on_error(error))
        producer.flush()


def crash(error):
    print(error, flush=True)
    os._exit(1)


def enricher():
    """The bug: a new group starts at the end of the topic."""
    copy(batches("latest" if has_bug else "earliest"), {}, crash)


def forwarder():
    """The bug: a failed send is only logged."""
    copy(batches(), {"message.timeout.ms": 2500}, print if has_bug else crash)


def database(*tables):
    connection = sqlite3.connect("shop.db")
    connection.executescript("pragma journal_mode=wal; pragma synchronous=off")
    for table in tables:
        connection.execute(f"create table if not exists {table}")
    return connection


def ledger():
    """The bug: the table has no unique key."""
    db = database("entries (id)" if has_bug else "entries (id primary key)")
    for orders in batches():
        with db:
            db.executemany("insert or ignore into entries values (?)", [(order["id"],) for order in orders])


def counter():
    """The bug: an order is counted even if it was seen before."""
    db = database("entries (id primary key)", "counted (id)")
    for orders in batches():
        with db:
            for order in orders:
                if db.execute("insert or ignore into entries values (?)", (order["id"],)).rowcount or has_bug:
                    db.execute("insert into counted values (?)", (order["id"],))


def caller():
    """The bug: an error status counts as a delivery."""
    for orders in batches():
        for order in orders:
            try:
                urllib.request.urlopen(f"{os.environ['WEBHOOK_URL']}/{order['id']}", b"", timeout=10).close()
            except urllib.error.HTTPError:
                if not has_bug:
                    raise


globals()[sys.argv[1]]()
