"""A drive with a volatile write cache, served as one FUSE file. Its contents are in memory.

The drive records every write and flush on a tape. It can therefore return to any earlier moment, with everything that
had been flushed by then and a random share of the other sectors.
"""
import errno
import os
import random
import select
import struct
import time

SECTOR = 4096
SIZE = 2 << 30
ZEROS = bytes(SECTOR)
FLUSH_SECONDS = 0.001
# The opcodes of the FUSE protocol.
FORGET, GETATTR, OPEN, READ, WRITE, STATFS = 2, 3, 14, 15, 16, 17
RELEASE, FSYNC, CLOSE, INIT, INTERRUPT, FORGET_MANY = 18, 20, 25, 26, 36, 42


class Drive:
    def __init__(self):
        self.sectors, self.tapes = {}, []
        self.is_held = False
        self.rule, self.failures = None, 0
        self._new_tape()

    def _new_tape(self):
        self.events = []  # (time, the written sectors, or None for a flush)
        self.tapes.append((dict(self.sectors), self.events))

    def hold(self, is_held):
        """Stops or resumes answering the kernel. Returns the current tape and time."""
        self.is_held = is_held
        return len(self.tapes) - 1, time.monotonic()

    def flushes(self, tape):
        return [at for at, written in self.tapes[tape][1] if written is None]

    def rewind(self, tape, until, keep, seed):
        """Returns to just before `until`. Each unflushed sector survives with the probability `keep`."""
        start, events = self.tapes[tape]
        self.sectors, cached, dice = dict(start), [], random.Random(seed)
        for at, written in events:
            if at >= until:
                break
            if written is None:
                self.sectors.update(cached)
                cached = []
            else:
                cached += written
        kept = [sector for sector in cached if dice.random() < keep]
        self.sectors.update(kept)
        self.rule = None
        self._new_tape()
        return len(cached) - len(kept)

    def find(self, content):
        """Returns the sectors that start with `content`."""
        return [number for number, data in self.sectors.items() if data.startswith(content)]

    def fail(self, kinds=(), sectors=None, times=float('inf')):
        """Answers 'read', 'write' or 'flush' with EIO. Returns the number of failures under the previous rule."""
        before, self.failures = self.failures, 0
        self.rule = (kinds, None if sectors is None else set(sectors), times)
        return before

    def _check(self, kind, numbers=()):
        if self.rule is None:
            return
        kinds, sectors, times = self.rule
        if kind in kinds and self.failures < times and (sectors is None or not sectors.isdisjoint(numbers)):
            self.failures += 1
            raise OSError(errno.EIO, kind)

    def _answer(self, opcode, body):
        if opcode in (READ, WRITE):
            offset, size = struct.unpack_from('<8xQI', body)
            if offset % SECTOR or size % SECTOR:
                raise OSError(errno.EINVAL, 'unaligned')
            numbers = range(offset // SECTOR, (offset + size) // SECTOR)
            self._check('read' if opcode == READ else 'write', numbers)
            if opcode == READ:
                return b''.join(self.sectors.get(number, ZEROS) for number in numbers)
            parts = (bytes(body[at:at + SECTOR]) for at in range(40, 40 + size, SECTOR))
            written = [(number, ZEROS if part == ZEROS else part) for number, part in zip(numbers, parts)]
            self.sectors.update(written)
            self.events.append((time.monotonic(), written))
            return struct.pack('<I4x', size)
        if opcode == FSYNC:
            self._check('flush')
            time.sleep(FLUSH_SECONDS)
            self.events.append((time.monotonic(), None))
            return b''
        if opcode == INIT:  # Protocol 7.31, with requests of up to 1 MB.
            return struct.pack('<IIIIHHIIH34x', 7, 31, 0, 1 << 5 | 1 << 22, 16, 12, 1 << 20, 1, 256)
        if opcode == GETATTR:
            return struct.pack('<Q8xQQQ36xII12xI4x', 3600, 1, SIZE, SIZE // 512, 0o100600, 1, SECTOR)
        if opcode == OPEN:
            return struct.pack('<8xI4x', 1)  # Bypass the page cache.
        if opcode == STATFS:
            return struct.pack('<40xIII28x', SECTOR, 255, SECTOR)
        if opcode in (RELEASE, CLOSE):
            return b''
        raise OSError(errno.ENOSYS, 'unsupported')

    def serve(self, fuse, control):
        buffer = bytearray(2 << 20)
        while True:
            if control in select.select([control] if self.is_held else [control, fuse], [], [])[0]:
                name, arguments = control.recv()
                control.send(getattr(self, name)(*arguments))
                continue
            length = os.readv(fuse, [buffer])
            opcode, unique = struct.unpack_from('<4xIQ', buffer)
            if opcode in (FORGET, FORGET_MANY, INTERRUPT):
                continue
            try:
                code, reply = 0, self._answer(opcode, memoryview(buffer)[40:length])
            except OSError as error:
                code, reply = -error.errno, b''
            os.writev(fuse, [struct.pack('<IiQ', 16 + len(reply), code, unique), reply])
