"""The line protocol between the test and a client program. See ../program.ts."""

import sys
import threading


def batches():
    """Yields the verb and the (key, value) pairs of each input line, and reports it as done when the caller continues."""
    for line in sys.stdin:
        verb, *records = line.split()
        yield verb, [tuple(record.encode().split(b":")) for record in records]
        print("done", flush=True)


def print_record(partition, offset, key, value):
    print(f"record {partition} {offset} {key.decode()}:{value.decode()}", flush=True)


def end_of_input():
    """Returns an event that is set when standard input is closed."""
    closed = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), closed.set()), daemon=True).start()
    return closed


def run(**roles):
    """Calls the function of the role that the command line names."""
    role, bootstrap, topic = sys.argv[1:]
    return roles[role](bootstrap, topic)
