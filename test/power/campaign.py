"""Runs a workload, cuts the power or fails the disk, and checks the documented promises. See docs/internals/test-suite.md."""
import argparse
import collections
import json
import os
import random
import re
import select
import struct
import subprocess
import sys
import time
from ctypes import c_long
import client
from lab import PORT, Machine, Moment, cut, libc, main, node_command, now, within

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('fault', choices=['all', 'one', 'eio'], help='all machines lose power; one does; one disk fails')
parser.add_argument('fs', nargs='+', help='the file system of each machine')
parser.add_argument('--up', action='store_true', help='run "samsa up" on one machine')
parser.add_argument('--flush', action='store_true', help='set log.flush.before.ack')
parser.add_argument(
    '--strict', action='store_true', help='a control: allow no loss even without --flush, which must fail'
)
parser.add_argument('--scatter', action='store_true', help='write back random pages early')
parser.add_argument('--mount', default='defaults', help='mount options')
parser.add_argument('--seconds', type=float, default=52, help='length of the workload; the first drain takes 45')
parser.add_argument('--cuts', type=int, default=10)
flags = parser.parse_args()
nodes = 3 if flags.up else len(flags.fs)
servers = ','.join(f'127.0.0.1:{PORT + i}' for i in range(nodes))
SETTINGS = [
    f'log.flush.before.ack={str(flags.flush).lower()}',
    'offsets.topic.num.partitions=3',
    'transaction.state.log.num.partitions=3',
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
    'samsa.disk.reserve.bytes=1048576',
    'log.cleaner.backoff.ms=1000',
    'metadata.log.max.record.bytes.between.snapshots=2000',
    'samsa.erasure.deadline.ms=2000'
]
machines, processes, failures = [], {}, []


def start(m):
    if flags.up:
        command = f'samsa up --port {PORT}'
    elif nodes == 1:
        command = f'samsa node start --data data --port {PORT}'
    else:
        command = node_command(machines.index(m))
    m.said = ''
    processes[m] = m.start(command + ''.join(f' --set {setting}' for setting in SETTINGS if setting not in command))


def is_ready(m):
    if flags.up:
        return processes[m].wait() == 0

    def has_started():
        m.said += m.output()
        return 'node is ready' in m.said or processes[m].poll() is not None
    return within(40, has_started) and processes[m].poll() is None


def observe(m, until):
    """Returns the times at which each kind of file was created or deleted."""
    inotify, folders, times = libc.inotify_init1(os.O_CLOEXEC), {}, collections.defaultdict(list)

    def watch(path):
        folders[libc.inotify_add_watch(inotify, path.encode(), 0x300)] = path
    for path, _, _ in os.walk(m.home):
        watch(path)
    while now() < until:
        if flags.scatter:
            scatter(random.choice(machines))
        data = os.read(inotify, 65536) if select.select([inotify], [], [], 0.1)[0] else b''
        while data:
            folder, mask, _, length = struct.unpack_from('iIII', data)
            path, data = folders[folder] + '/' + data[16:16 + length].rstrip(b'\0').decode(), data[16 + length:]
            if mask == 0x40000100:
                watch(path)
            if kind := re.search(r'/(journal|index|segments/(bulk|table)?)', path):
                times[('+' if mask & 0x100 else '-') + kind[1]].append(now())
    os.close(inotify)
    return times


def scatter(m):
    for folder, _, names in os.walk(m.home):
        for name in sorted(name for name in names if name.endswith(('.log', '.journal')))[-1:]:
            try:
                with open(f'{folder}/{name}', 'rb', 0) as file:
                    libc.sync_file_range(
                        file.fileno(), c_long(max(0, file.seek(0, 2) - random.randrange(20_000))), c_long(4096), 2
                    )
            except OSError:
                pass


def complaints(m):
    text, m.said = m.said + m.output(), ''
    lines = [
        line
        for line in text.splitlines()
        if re.search(
            r'"level":("error"|"fatal"|[56]0)|^error|^samsa:|was copied|outdated|damaged|quarantin|Bus error', line
        )
    ]
    return [line.replace(m.home, '')[:420] for line in lines[:2]]


def judge(label, history, until, is_strict, has_restarted=True):
    if has_restarted and not all([is_ready(m) for m in machines]):
        faults, loss = [f'a node did not start: {[(processes[m].poll(), m.said[-300:]) for m in machines]}'], {}
    else:
        faults, loss = client.check(servers, history, until, is_strict)
    print(label, json.dumps(loss), 'FAULTS' if faults else 'held', *faults, *sum(map(complaints, machines), []))
    failures.extend(faults)


def all_lose_power(history, workload):
    first, began = machines[0], now()
    times = observe(first, began + flags.seconds)
    ends = cut(*machines)
    workload.kill()
    flushes, seen = [moment.at for moment in first.flushes(ends[0], began)], client.history_of(history)
    print(
        len(flushes),
        'flushes;',
        {kind: len(found) for kind, found in times.items()},
        len(seen['error']),
        'client errors'
    )
    acknowledged = {
        kind: found
        for kind in ('created', 'deleted', 'committed', 'trimmed', 'record')
        if (found := [e[0] for e in seen[kind] if began < e[0] < ends[0].at])
    }
    kinds = random.sample([*times, *acknowledged], len(times) + len(acknowledged))
    for n in range(flags.cuts):
        kind, keep = kinds[n % len(kinds)], random.choice([0, 0.5, 0.5, 0.9])
        at = random.choice({**times, **acknowledged}[kind]) + 1e-6
        if kind in times:
            at = random.choice([flush for flush in flushes if flush > at][:6] or [ends[0].at])
        for m, end in zip(machines, ends):
            m.output()
            m.boot(Moment(end.tape, at), keep)
        if n % 3 == 2 and not flags.up:
            kind, restarted = kind + ', and in recovery', now()
            for m in machines:
                start(m)
            for m in machines:
                is_ready(m)
            again = cut(*machines)
            second = random.choice(first.flushes(again[0], restarted)).at
            for m, end in zip(machines, again):
                m.output()
                m.boot(Moment(end.tape, second), keep)
        for m in machines:
            start(m)
        judge(f'{at - began:.2f}s {kind} keep={keep}', history, at, flags.flush or flags.strict)
        cut(*machines)


def one_fails(history, workload):
    for n in range(flags.cuts):
        time.sleep(1 + random.random())
        m = machines[n % nodes]
        if flags.fault == 'one':
            m.boot(*cut(m, silence=random.choice([0, 0, 4])))
        else:
            kind, times = [('write', 1), ('flush', 1), ('write', 10**9), ('write', 3)][n % 4]
            m.drive('fail', [kind], None, times)
            within(4, lambda: processes[m].poll() is not None)
            count, code, is_writable = m.drive('fail'), processes[m].poll(), m.run(
                'echo >probe && sync probe'
            ).code == 0
            print(m.fs, f'{count} failed {kind}: exit {code}, writable {is_writable}', *complaints(m)[-1:])
            if not is_writable:
                m.boot(*cut(m))
            elif code is None:
                continue
        start(m)
        if not is_ready(m):
            return failures.append(f'a node did not start: {m.said[-500:]}')
        status = lambda: m.run(f'samsa status -b {servers}')
        if not within(30, lambda: status().code == 0, 0.5):
            return failures.append(status().text)
        print(m.fs, 'is back;', len(client.history_of(history)['record']), 'records', *complaints(m))
    time.sleep(2)
    workload.kill()
    workload.wait()
    if flags.flush:  # Check what is on the disks, instead of what is in the page cache.
        for m, end in zip(machines, cut(*machines)):
            m.boot(end)
            start(m)
    judge('at the end', history, now(), flags.flush or nodes > 1, flags.flush)


def scene():
    machines.extend(Machine(fs, flags.mount) for fs in flags.fs)
    for m in machines:
        start(m)
    for m in machines:
        if not is_ready(m):
            raise RuntimeError(m.said + m.output())
        m.settle()
    history = f'{machines[0].folder}/history'
    open(history, 'x').close()
    workload = subprocess.Popen([sys.executable, client.__file__, servers, history])
    if not within(20, lambda: client.history_of(history)['committed']):
        raise RuntimeError(client.history_of(history)['error'][:3])
    (all_lose_power if flags.fault == 'all' else one_fails)(history, workload)
    return failures and f'{len(failures)} violations; the first: {failures[0]}'


main(scene)
