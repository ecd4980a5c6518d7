"""Writes to six partitions with acks=all every 100 ms until its input ends, and prints the time of each write."""
import json
import select
import sys
import time

from confluent_kafka import Producer

producer = Producer({'bootstrap.servers': sys.argv[1], 'acks': 'all', 'linger.ms': 0, 'log_level': 0})
writes = [[] for _ in range(6)]


def send(partition):
    write = {'sentAt': time.time() * 1000}
    writes[partition].append(write)
    done = lambda error, _: error or write.update(ackedAt=time.time() * 1000)
    producer.produce(sys.argv[2], b'x' * 100, partition=partition, on_delivery=done)


for partition in range(6):
    send(partition)
producer.flush()
print('ready', flush=True)
while not select.select([sys.stdin], [], [], 0)[0]:
    until = time.time() + 0.1
    for partition in range(6):
        send(partition)
    while (left := until - time.time()) > 0:
        producer.poll(left)
print(json.dumps(writes), flush=True)
producer.purge()
