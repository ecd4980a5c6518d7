"""A workload that records its acknowledgements, and a check of that history. Both use librdkafka."""
import collections
import itertools
import json
import random
import socket
import struct
import sys
import threading
import time
import zlib
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AclBinding, AclBindingFilter, AdminClient, NewTopic
from confluent_kafka.admin import AclOperation as Operation, AclPermissionType as Permission
from confluent_kafka.admin import ResourcePatternType as Pattern, ResourceType as Resource

now = time.monotonic
TABLE = {'cleanup.policy': 'compact', 'segment.ms': '1500', 'min.cleanable.dirty.ratio': '0.01'}
TOPICS = {'plain': (3, {}), 'tx': (3, {}), 'bulk': (1, {'segment.bytes': '1048576'}), 'table': (1, TABLE)}
PARTITIONS = [(topic, p) for topic, (count, _) in TOPICS.items() for p in range(count)]
WRITERS, GROUPS = ('a', 'b', 'c'), ('ga', 'gb', 'gc')


def config(servers, **more):
    base = dict(
        bootstrap_servers=servers,
        retry_backoff_ms=20,
        retry_backoff_max_ms=200,
        reconnect_backoff_max_ms=300,
        enable_metrics_push=False
    )
    return {key.replace('_', '.'): value for key, value in {**base, **more}.items()} | {'log_level': 0}


def wait(futures):
    return [future.result(20) for future in futures.values()]


def work(servers, path):
    history, lock, ends = open(path, 'a', buffering=1), threading.Lock(), {}
    admin, producer = AdminClient(config(servers)), Producer(config(servers, enable_idempotence=True, linger_ms=1))
    wait(admin.create_topics([NewTopic(name, count, config=settings) for name, (count, settings) in TOPICS.items()]))

    def note(*event):
        with lock:
            history.write(json.dumps([now(), *event]) + '\n')

    def repeat(pause, step):
        def loop():
            for n in itertools.count():
                try:
                    step(n)
                except Exception as error:
                    note('error', str(error))
                    time.sleep(0.3)
                time.sleep(pause)
        threading.Thread(target=loop).start()

    def delivered(error, m):
        if error:
            return note('error', str(error))
        ends[m.topic(), m.partition()] = m.offset() + 1
        note('record', m.topic(), m.partition(), m.offset(), m.key().decode(), zlib.crc32(m.value()))

    def records(n):
        producer.produce('plain', random.randbytes(random.randrange(8, 2000)), str(n), n % 3, delivered)
        if n % 2:
            producer.produce('table', random.randbytes(500), str(random.randrange(40)), 0, delivered)
        if n % 4 == 0:
            producer.produce('bulk', random.randbytes(40_000), str(n), 0, delivered)

    def offsets(n, consumers=[Consumer(config(servers, group_id=group)) for group in GROUPS]):
        positions = [TopicPartition('plain', p, ends.get(('plain', p), 0)) for p in range(3)]
        for done in consumers[n % 3].commit(offsets=positions, asynchronous=False):
            if not done.error:
                note('offset', GROUPS[n % 3], done.partition, done.offset)

    def transactions(name):
        idle = []

        def step(n):
            if idle:
                writer = idle.pop()
            else:
                writer = Producer(config(servers, transactional_id=name, transaction_timeout_ms=10_000))
                writer.init_transactions(20)
                writer.list_topics('tx', 10)
            writer.begin_transaction()
            for p in range(3):
                writer.produce('tx', b'x', f'{name}{n}', p)
            writer.flush(20)
            time.sleep(random.random() * 0.2)
            if n % 4 == 3:
                writer.abort_transaction(20)
            else:
                note('committing', f'{name}{n}')
                writer.commit_transaction(20)
                note('committed', f'{name}{n}')
            idle.append(writer)
        return step

    def administer(n):
        wait(admin.create_topics([NewTopic(f't{n}', 2)]))
        note('created', f't{n}')
        wait(
            admin.create_acls(
                [AclBinding(Resource.TOPIC, f't{n}', Pattern.LITERAL, 'User:u', '*', Operation.READ, Permission.ALLOW)]
            )
        )
        note('acl', f't{n}')
        if n >= 3:
            note('deleting', f't{n - 3}')
            wait(admin.delete_topics([f't{n - 3}']))
            note('deleted', f't{n - 3}')
        if n % 8 == 7 and (start := ends.get(('bulk', 0), 0) - 60) > 0:
            note('trimming', start)
            wait(admin.delete_records([TopicPartition('bulk', 0, start)]))
            note('trimmed', start)

    repeat(0.025, records)
    repeat(0, lambda _: producer.poll(1))
    repeat(0.08, offsets)
    repeat(0.5, administer)
    for name in WRITERS:
        repeat(0.1, transactions(name))
    threading.Event().wait()


def history_of(path, until=float('inf')):
    events = collections.defaultdict(list)
    for line in open(path):
        if line.endswith('\n') and (event := json.loads(line))[0] < until:
            events[event[1]].append((event[0], *event[2:]))
    return events


def fetch(port, topic, partition, offset):
    """Reads one replica with Fetch v11. Returns the error, high watermark, last stable offset, start and batches."""
    request = struct.pack(
        f'>hhihiiiibiiih{len(topic)}siiiqqiih',
        1,
        11,
        1,
        0,
        -1,
        0,
        0,
        8 << 20,
        0,
        0,
        -1,
        1,
        len(topic),
        topic.encode(),
        1,
        partition,
        -1,
        offset,
        -1,
        8 << 20,
        0,
        0
    )
    with socket.create_connection(('127.0.0.1', port), 10) as s, s.makefile('rb') as stream:
        s.sendall(struct.pack('>i', len(request)) + request)
        reply = stream.read(struct.unpack('>i', stream.read(4))[0])[28 + len(topic):]
    *state, aborted = struct.unpack_from('>hqqqi', reply)
    return (*state, reply[38 + 16 * max(aborted, 0):])


def replica(port, topic, partition, offset):
    """Returns the checksum of each batch of a replica, or None if it cannot be read."""
    sums = []
    while True:
        error, end, _, _, data = fetch(port, topic, partition, offset)
        if error:
            return None
        at = 0
        while at + 27 <= len(data):
            base, length, last = struct.unpack_from('>qi11xi', data, at)
            if at + 12 + length > len(data):
                break
            sums.append(zlib.crc32(data[at:at + 12 + length]))
            at, offset = at + 12 + length, base + last + 1
        if offset >= end or at == 0:
            return sums


def check(servers, path, until, is_strict, patience=40):
    """Returns the violations, and what was lost. Unless `is_strict`, each log may lose a tail."""
    seen, faults, admin, end = history_of(path, until), [], AdminClient(config(servers)), now() + patience
    names = lambda kind: {event[1] for event in seen[kind]}

    def report(what, items):
        if items:
            faults.append(f'{what}: {len(items)}, such as {sorted(items)[:3]}')
    while True:
        cluster = admin.list_topics(timeout=patience)
        sick = [
            (t.topic, p.id)
            for t in cluster.topics.values()
            for p in t.partitions.values()
            if p.leader < 0 or len(p.isrs) < len(p.replicas)
        ]
        sick += [(name, -1) for name in TOPICS if name not in cluster.topics]
        if not sick:
            break
        if now() > end:
            report('unhealthy partitions', sick)
            return faults, {}
        time.sleep(0.1)
    report('lost topics', names('created') - names('deleting') - set(cluster.topics))
    report('revived topics', names('deleted') & set(cluster.topics))
    acls = admin.describe_acls(
        AclBindingFilter(Resource.ANY, None, Pattern.ANY, None, None, Operation.ANY, Permission.ANY)
    ).result(20)
    report('lost ACLs', names('acl') - {acl.name for acl in acls})

    commits, tag = {}, f'after{now()}'

    def resume(name):
        writer = Producer(config(servers, transactional_id=name, linger_ms=0))
        writer.list_topics('tx', 10)
        writer.init_transactions(20)
        writer.begin_transaction()
        for p in range(3):
            writer.produce('tx', b'x', tag + name, p)
        writer.commit_transaction(20)

    def committed(group):
        consumer = Consumer(config(servers, group_id=group))
        consumer.list_topics('plain', 10)
        for found in consumer.committed([TopicPartition('plain', p) for p in range(3)], 20):
            commits[group, found.partition] = found.offset
        consumer.close()

    def guarded(step, name):
        try:
            step(name)
        except Exception as error:
            faults.append(f'{step.__name__} {name}: {error}')
    threads = [
        threading.Thread(target=guarded, args=(step, name))
        for step, group in ((resume, WRITERS), (committed, GROUPS))
        for name in group
    ]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    port_of, state_of = lambda node: cluster.brokers[node].port, lambda topic, p: cluster.topics[topic].partitions[p]

    def lasting(find, seconds):
        end = now() + seconds
        while (found := find()) and now() < end:
            time.sleep(0.1)
        return found
    report(
        'open transactions',
        lasting(
            lambda: [p for p in range(3) if len(set(fetch(port_of(state_of('tx', p).leader), 'tx', p, 0)[1:3])) > 1], 3
        )
    )

    consumer = Consumer(
        config(
            servers,
            group_id='check',
            enable_auto_commit=False,
            enable_partition_eof=True,
            check_crcs=True,
            fetch_wait_max_ms=10
        )
    )
    consumer.list_topics(timeout=10)
    consumer.assign([TopicPartition(*where, -2) for where in PARTITIONS])
    logs, ends, end = {where: {} for where in PARTITIONS}, {}, now() + 15
    while len(ends) < len(logs) and now() < end:
        if (m := consumer.poll(0.1)) is None:
            continue
        if not m.error():
            logs[m.topic(), m.partition()][m.offset()] = (m.key().decode(), zlib.crc32(m.value()))
        elif m.error().code() == KafkaError._PARTITION_EOF:
            ends[m.topic(), m.partition()] = m.offset()
    consumer.close()
    report('unreadable partitions', set(logs) - set(ends))
    newest, start, lost, holes = {
        key: offset for offset, (key, _) in logs['table', 0].items()
    }, max(names('trimming'), default=0), [], []
    for at, topic, p, offset, key, checksum in seen['record']:
        if logs[topic, p].get(offset) == (
            key, checksum
        ) or topic == 'bulk' and offset < start or topic == 'table' and newest.get(key, -1) > offset:
            continue
        (lost if offset >= ends.get((topic, p), 0) else holes).append((at, topic, p, offset))
    report('missing or changed records below the end', holes)
    count = lambda topic: collections.Counter(key for p in range(3) for key, _ in logs[topic, p].values())
    report('duplicates', [key for key, n in count('plain').items() if n > 1])
    visible = count('tx')
    partial = [key for key, n in visible.items() if n != 3]
    uncommitted = {key for key in visible if not key.startswith('after')} - names('committing')
    # Unflushed logs on different brokers lose different tails (docs/operate/durability.md), so these are then only counted.
    if is_strict or len(cluster.brokers) <= 3:
        report('partial transactions', partial)
        report('visible transactions that never committed', uncommitted)
    report('invisible new transactions', [name for name in WRITERS if visible[tag + name] != 3])
    report(
        'group offsets beyond the end',
        [
            (*where, offset - ends['plain', where[1]])
            for where, offset in commits.items()
            if offset > ends.get(('plain', where[1]), offset)
        ]
    )
    if is_strict:
        report('lost records', lost)
        report('lost transactions', names('committed') - set(visible))
        report('lost offsets', [event for event in seen['offset'] if commits.get(event[1:3], -1) < event[3]])
        report('revived records', [offset for offset in logs['bulk', 0] if offset < max(names('trimmed'), default=0)])

    def differs(topic, p):
        first, *others = [
            replica(port_of(node), topic, p, min(logs[topic, p], default=0)) for node in state_of(topic, p).replicas
        ]
        return first is None or any(other != first for other in others)
    if len(cluster.brokers) > 1:
        report(
            'replicas differ',
            lasting(lambda: [where for where in PARTITIONS if where[0] != 'table' and differs(*where)], 5)
        )
    return faults, dict(
        acknowledged=len(seen['record']),
        transactions=len(seen['committed']),
        lost=len(lost),
        partial=len(partial),
        uncommitted=len(uncommitted),
        seconds=round(until - min(lost)[0], 2) if lost else 0
    )


if __name__ == '__main__':
    work(*sys.argv[1:])
