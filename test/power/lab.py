"""Machines with real file systems that can lose power. See docs/internals/test-suite.md."""
import collections
import ctypes
import fcntl
import multiprocessing
import os
import random
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import traceback
import uuid
from drive import SECTOR, Drive

PROGRAM = os.path.abspath(os.path.join(__file__, '../../../bin/samsa.cjs'))
SAMSA = os.environ.get('SAMSA', f'node {shlex.quote(PROGRAM)}')
PORT = int(os.environ.get('PORT', 13000))
MKFS = {
    'ext4': 'mkfs.ext4 -q -J size=16 -N 16384 -E nodiscard,lazy_itable_init=0',
    'xfs': 'mkfs.xfs -q -K',
    'btrfs': 'mkfs.btrfs -q -K'
}
NEW_MOUNTS, NEW_PIDS, NEW_NETWORK = 0x20000, 0x20000000, 0x40000000
LOOP_GET_STATUS, LOOP_CONFIGURE, LOOP_GET_FREE, LOOP_AUTOCLEAR = 0x4C05, 0x4C0A, 0x4C82, 4
PROCESS_MADVISE, MADV_PAGEOUT = 440, 21
libc = ctypes.CDLL(None, use_errno=True)
now = time.monotonic
Result = collections.namedtuple('Result', 'code out text')
Moment = collections.namedtuple('Moment', 'tape at')
_machines, _folder, _outer_mounts = [], None, None


def _call(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _run(command):
    done = subprocess.run(shlex.split(command), capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f'{command}: {done.stderr}')


def main(scene):
    """Runs `scene` in private namespaces. Exits with 1 if it returns a fault, and 2 if it throws."""
    global _folder, _outer_mounts
    # These variables could point the commands at a cluster of the user.
    for name in [name for name in os.environ if name.startswith('SAMSA_')]:
        del os.environ[name]
    sys.stdout.reconfigure(line_buffering=True)
    _outer_mounts = os.open('/proc/self/ns/mnt', os.O_RDONLY)
    if libc.unshare(NEW_PIDS) != 0:
        print('cannot create namespaces')
        sys.exit(2)
    _folder = os.path.realpath(tempfile.mkdtemp(prefix='power-'))
    os.environ['SAMSA_PROFILES_FILE'] = f'{_folder}/profiles.json'
    if child := os.fork():
        for name in (signal.SIGTERM, signal.SIGINT):
            signal.signal(name, lambda *_: os.kill(child, signal.SIGKILL))
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        shutil.rmtree(_folder)
        sys.exit(code if code in (0, 1) else 2)
    code = 2
    try:
        libc.prctl(1, signal.SIGKILL)  # End with the parent.
        _call(libc.unshare(NEW_MOUNTS | NEW_NETWORK))
        # Detach from the host first. Then share, so that an unmount here also reaches the machines.
        for words in ('--make-rprivate /', '--make-rshared /', '-t proc proc /proc'):
            _run(f'mount -n {words}')
        with socket.socket() as s:
            fcntl.ioctl(s, 0x8914, struct.pack('16sH22x', b'lo', 0x41))  # Loopback up.
        fault = scene()
        print(f'FAULT: {fault}' if fault else 'ok')
        code = 1 if fault else 0
    except BaseException:
        traceback.print_exc()
    try:
        cut(*(machine for machine in _machines if machine.init))
    finally:
        os._exit(code)


class Machine:
    """A disk that is mounted at `home`, and processes with their own pids and boot id."""

    def __init__(self, fs, options='defaults'):
        self.fs, self.options, self.init = fs, options, None
        self.folder = f'{_folder}/{len(_machines)}'
        self.home, self.image = f'{self.folder}/home', f'{self.folder}/image'
        os.makedirs(self.home)
        open(self.image, 'x').close()
        self._output = open(f'{self.folder}/output', 'x+b', 0)
        self._start_drive()
        self._attach()
        _run(f'{MKFS[fs]} {self._device()}')
        os.close(self.loop)
        _machines.append(self)
        self.boot()

    def _start_drive(self):
        fuse = os.open('/dev/fuse', os.O_RDWR)
        _call(
            libc.mount(
                b'drive', self.image.encode(), b'fuse', 0, f'fd={fuse},rootmode=100000,user_id=0,group_id=0'.encode()
            )
        )
        self.control, theirs = multiprocessing.Pipe()
        if os.fork() == 0:
            try:
                # The drive must not keep the mounts or loop devices alive that depend on it.
                _call(libc.setns(_outer_mounts, NEW_MOUNTS))
                for fd in set(range(3, 256)) - {fuse, theirs.fileno()}:
                    libc.close(fd)
                Drive().serve(fuse, theirs)
            finally:
                os._exit(0)
        os.close(fuse)
        theirs.close()

    def drive(self, method, *arguments):
        """Calls a method of Drive."""
        self.control.send((method, arguments))
        return self.control.recv()

    def _attach(self):
        with open('/dev/loop-control', 'rb', 0) as control, open(self.image, 'r+b', 0) as image:
            config = struct.pack('<II52xI240x', image.fileno(), SECTOR, LOOP_AUTOCLEAR)
            for _ in range(20):
                self.loop_path = f'/dev/loop{fcntl.ioctl(control, LOOP_GET_FREE)}'
                self.loop = os.open(self.loop_path, os.O_RDWR)
                if os.major(os.fstat(self.loop).st_rdev) != 7:
                    break
                try:
                    return fcntl.ioctl(self.loop, LOOP_CONFIGURE, config)
                except OSError:
                    os.close(self.loop)  # Another program was faster.
        raise RuntimeError('no free loop device')

    def _device(self):
        """Returns the loop device, after proving that this machine's image backs it."""
        device, image = os.stat(self.loop_path).st_rdev, os.stat(self.image)
        is_ours = os.major(device) == 7 and device == os.fstat(self.loop).st_rdev and \
            struct.unpack_from(
                '<QQ', fcntl.ioctl(self.loop, LOOP_GET_STATUS, bytes(232))
            ) == (image.st_dev, image.st_ino)
        if not is_ours:
            raise RuntimeError(f'{self.loop_path} is not backed by {self.image}')
        return self.loop_path

    def boot(self, moment=None, keep=0.5, same_boot=False):
        """Starts the machine, with the disk that a power loss at `moment` has left."""
        if moment:
            self.dropped = self.drive('rewind', *moment, keep, random.random())
            if tally := os.environ.get('POWER_TALLY'):
                with open(tally, 'a') as file:
                    print(self.fs, self.dropped, *sys.argv, file=file)
        self._attach()
        _run(f'mount -n -t {self.fs} -o {self.options} {self._device()} {self.home}')
        if not same_boot:
            with open(f'{self.folder}/boot', 'w') as file:
                print(uuid.uuid4(), file=file)
        script = f'mount -n --bind {self.folder}/boot /proc/sys/kernel/random/boot_id'
        script += ' && echo up && while :; do sleep 999; done'
        self.holder = subprocess.Popen(
            [*'unshare -mpf --propagation slave --mount-proc bash -c'.split(), script],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL
        )
        if not self.holder.stdout.readline():
            raise RuntimeError('the machine did not boot')
        self.init = next(
            pid
            for pid in _pids()
            if _read(f'/proc/{pid}/stat').rpartition(')')[2].split()[1:2] == [str(self.holder.pid)]
        )

    def start(self, command, **options):
        """Starts a shell command in `home`. It may use `samsa`."""
        script = f'samsa() {{ command {SAMSA} "$@"; }}; cd {self.home} && {command}'
        options = options or dict(stdout=open(f'{self.folder}/output', 'a'), stderr=subprocess.STDOUT)
        return subprocess.Popen(
            ['nsenter', '-t', str(self.init), '-m', '-p', 'bash', '-c', script], stdin=subprocess.DEVNULL, **options
        )

    def output(self):
        """Returns what the started commands have printed since the last call."""
        return self._output.read().decode(errors='replace')

    def run(self, command, timeout=70):
        process = self.start(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors='replace')
        out, err = process.communicate(timeout=timeout)
        return Result(process.returncode, out, ' '.join((out + err).replace(self.home + '/', '').split()))

    def must(self, command, **limits):
        result = self.run(command, **limits)
        if result.code:
            raise RuntimeError(f'{command}: {result.text}')
        return result.out

    def settle(self):
        """Writes back this file system only, as the kernel does after about 30 seconds."""
        if not os.path.ismount(self.home):
            raise RuntimeError('not mounted')
        _run(f'sync -f {self.home}')

    def signal(self, number):
        """Signals the Node.js processes of this machine."""
        for pid in _pids():
            try:
                is_here = os.readlink(f'/proc/{pid}/ns/pid') == os.readlink(f'/proc/{self.init}/ns/pid')
                if is_here and os.readlink(f'/proc/{pid}/exe').endswith('/node'):
                    os.kill(pid, number)
            except OSError:
                pass

    def flushes(self, end, since=0):
        """Returns the moments just before each flush, up to the moment `end`."""
        return [Moment(end.tape, at) for at in self.drive('flushes', end.tape) if since <= at < end.at]

    def break_sector(self, path, index):
        """Makes one sector of a flushed file unreadable, until `drive('fail')`."""
        with open(path, 'rb', 0) as file:
            if os.fstat(file.fileno()).st_dev != os.stat(self.home).st_dev:
                raise RuntimeError(f'{path} is on another disk')
            _page_out(path)
            # Other files may have the same content, so try each candidate.
            for sector in self.drive('find', os.pread(file.fileno(), SECTOR, index * SECTOR)):
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                self.drive('fail', ['read'], [sector])
                try:
                    os.pread(file.fileno(), SECTOR, index * SECTOR)
                except OSError:
                    return self.drive('fail', ['read'], [sector])
        raise RuntimeError(f'{path} is still readable')


def cut(*machines, silence=0):
    """Cuts the power, and returns each machine's last moment. Connections stay silent for `silence` seconds."""
    moments = [Moment(*machine.drive('hold', True)) for machine in machines]
    for machine in machines:
        machine.signal(signal.SIGSTOP)
    time.sleep(silence)
    for machine in machines:
        machine.signal(signal.SIGKILL)
        os.kill(machine.init, signal.SIGKILL)
    for machine in machines:
        machine.drive('fail')
        machine.drive('hold', False)
    for machine in machines:
        machine.holder.wait()
        machine.init = None
        # The next boot discards whatever the unmount writes.
        if not within(10, lambda: libc.umount(machine.home.encode()) == 0):
            raise RuntimeError('cannot unmount')
        if not within(10, lambda: _is_unused(machine._device())):
            raise RuntimeError('the file system is still in use')
        os.close(machine.loop)
    return moments


def within(seconds, test, pause=0.05):
    end = now() + seconds
    while not (result := test()) and now() < end:
        time.sleep(pause)
    return result


def _page_out(path):
    """Evicts a file from the nodes that have mapped it, as memory pressure would."""
    for pid in _pids():
        for line in _read(f'/proc/{pid}/maps').splitlines():
            if line.endswith(path):
                start, end = (int(address, 16) for address in line.split()[0].split('-'))
                process = os.pidfd_open(pid)
                libc.syscall(PROCESS_MADVISE, process, struct.pack('PN', start, end - start), 1, MADV_PAGEOUT, 0)
                os.close(process)


def _is_unused(device):
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
        return True
    except OSError:
        return False


def _pids():
    return [int(name) for name in os.listdir('/proc') if name.isdigit()]


def _read(path):
    try:
        with open(path, errors='replace') as file:
            return file.read()
    except OSError:
        return ''


def node_command(index):
    """Returns the command that starts one node of a cluster with three voters and three replicas."""
    voters = ','.join(f'{n + 1}@127.0.0.1:{PORT + 1000 + n}' for n in range(3))
    settings = [
        f'node.id={index + 1}',
        'process.roles=broker' + ',controller' * (index < 3),
        f'controller.quorum.voters={voters}',
        f'listeners=PLAINTEXT://127.0.0.1:{PORT + index}' + f',CONTROLLER://127.0.0.1:{PORT + 1000 + index}' * (
            index < 3
        ),
        'default.replication.factor=3',
        'min.insync.replicas=2',
        'group.initial.rebalance.delay.ms=0',
        'offsets.topic.num.partitions=3',
        'transaction.state.log.num.partitions=3'
    ]
    return 'samsa node start --data data ' + ' '.join(f'--set {setting}' for setting in settings)
