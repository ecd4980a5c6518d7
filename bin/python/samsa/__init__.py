"""Temporary Kafka-compatible clusters for tests, run by the ``samsa`` command."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from contextlib import ExitStack
from typing import Any, Union

__all__ = ["Cluster", "SamsaError"]

Configs = Mapping[str, Union[str, int, float, bool]]

_SECURITY_CONFIGS = "security.protocol", "sasl.mechanism", "sasl.username", "sasl.password", "ssl.ca.location"


class SamsaError(Exception):
    """A ``samsa`` command has failed. The message is the command's error output."""

    def __init__(self, message: str, exit_code: int = 1) -> None:
        super().__init__(message)
        self.exit_code = exit_code


class Cluster:
    """A temporary cluster on free ports. It runs inside of a ``with`` block, and is deleted afterwards."""

    #: The value for a client's ``bootstrap.servers``.
    bootstrap_servers: str
    #: The address and, for a secure cluster, the credentials, with the config names of confluent-kafka.
    client_config: dict[str, str]
    #: The URL of the schema registry on the first node.
    schema_registry_url: str
    #: The URLs of the schema registry on all nodes, for tests that kill nodes.
    schema_registry_urls: list[str]
    #: The addresses for containers, or None without ``advertise``.
    advertised_bootstrap_servers: str | None
    advertised_schema_registry_url: str | None

    def __init__(
        self,
        nodes: int = 1,
        *,
        config: Configs | None = None,
        secure: bool = False,
        kafka_timing: bool = False,
        racks: str | None = None,
        timeout: float = 60,
        advertise: str | None = None,
        host: str | None = None,
    ) -> None:
        """``config`` has broker configs. ``timeout`` is the number of seconds that the nodes may take to start.

        ``advertise`` is the name by which containers reach this machine. ``host`` is another address to listen on.
        ``racks`` spreads the nodes over racks, such as ``"a,b,c"``.
        """
        self._flags = ["--nodes", str(nodes), "--timeout", str(timeout), *_repeated("--set", config)]
        options = {"advertise": advertise, "host": host, "racks": racks}
        self._flags += [f"--{name}={value}" for name, value in options.items() if value]
        if secure:
            self._flags.append("--secure")
        if kafka_timing:
            self._flags.append("--kafka-timing")
        self._executable = _find_executable()
        self._cleanup = ExitStack()
        self._directory: str | None = None

    def __enter__(self) -> Cluster:
        if self._directory is not None:
            raise SamsaError("The cluster is already running.")
        with ExitStack() as cleanup:
            self._errors = cleanup.enter_context(tempfile.TemporaryFile())
            self._process = subprocess.Popen(
                [self._executable, "fixture", *self._flags],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._errors,
                env=_environment(),
            )
            # Closing the input would not be enough, because a forked process may have inherited it.
            cleanup.callback(self._process.communicate, b"stop\n")
            variables = dict(line.split("=", 1) for line in iter(self._read_line, ""))
            self._cleanup = cleanup.pop_all()
        self.bootstrap_servers = variables["SAMSA_BOOTSTRAP"]
        self.client_config = {"bootstrap.servers": self.bootstrap_servers}
        for key in _SECURITY_CONFIGS:
            if value := variables.get("KAFKA_" + key.upper().replace(".", "_")):
                self.client_config[key] = value
        self.schema_registry_url = variables.get("SCHEMA_REGISTRY_URL", "")
        self.schema_registry_urls = variables.get("SCHEMA_REGISTRY_URLS", "").split(",")
        self.advertised_bootstrap_servers = variables.get("SAMSA_ADVERTISED_BOOTSTRAP")
        self.advertised_schema_registry_url = variables.get("SAMSA_ADVERTISED_REGISTRY_URL")
        self._unanswered = 0
        self._directory = variables["SAMSA_DIR"]
        return self

    def __exit__(self, *exception: object) -> None:
        try:
            # pytest's skips are not an Exception, and neither is Ctrl-C.
            if isinstance(exception[1], Exception) and self._process.poll() is None:
                print(f"samsa: the logs of the nodes are kept in {self.save_logs()}", file=sys.stderr)
        finally:
            self._directory = None
            self._cleanup.close()

    def create_topic(
        self,
        name: str,
        *,
        partitions: int | None = None,
        replication_factor: int | None = None,
        config: Configs | None = None,
    ) -> None:
        """Creates a topic. Omitted arguments have the cluster's defaults."""
        flags = _repeated("--config", config)
        if partitions is not None:
            flags += ["--partitions", str(partitions)]
        if replication_factor is not None:
            flags += ["--replication-factor", str(replication_factor)]
        self.run("topic", "create", name, *flags)

    def kill(self, node: int | str) -> list[int]:
        """Kills a node by id, or "controller", "leader:TOPIC/PARTITION", "random" or "all". Returns the node ids."""
        return [killed["id"] for killed in self.run("chaos", "kill", str(node))["nodes"]]

    def restart(self, node: int | str = "all") -> None:
        """Starts a node that is down, by default all such nodes, and waits until it is ready."""
        self.run("chaos", "start", str(node))

    def client_fault(self, fault: str, node: int | str | None = None, **options: str | int) -> None:
        """Runs ``samsa chaos clients``, as in ``client_fault("slow", delay="2s")``. ``duration`` sets ``--for``."""
        flags = [f"--{'for' if name == 'duration' else name.replace('_', '-')}={value}" for name, value in options.items()]
        self.run("chaos", "clients", fault, *([] if node is None else [str(node)]), *flags)

    def heal(self) -> None:
        """Removes all faults, except kills and pauses."""
        self.run("chaos", "heal")

    def reset(self) -> None:
        """Deletes all data and ends all faults. The addresses and credentials stay the same."""
        self._request("reset")

    def save_logs(self) -> str:
        """Copies the logs of the nodes to a temporary folder that is not deleted, and returns its path."""
        return self._request("save-logs")

    def run(self, *arguments: str, input: str = "", timeout: float | None = None) -> Any:
        """Runs a ``samsa`` command with ``--json``, and returns its parsed output: a list for ``consume``.

        After ``timeout`` seconds, the command is killed and ``subprocess.TimeoutExpired`` is raised.
        """
        # The words after "--" belong to another program.
        end = arguments.index("--") if "--" in arguments else len(arguments)
        # "samsa exec" has no output of its own, so it has no --json.
        flags = [] if arguments[:1] == ("exec",) else ["--json"]
        result = subprocess.run(
            [self._executable, *arguments[:end], *flags, *arguments[end:]],
            input=input,
            capture_output=True,
            encoding="utf-8",
            env={**_environment(), "SAMSA_DIR": self._require_directory(), "SAMSA_OWNER_PID": str(os.getpid())},
            timeout=timeout,
        )
        if result.returncode != 0:
            raise SamsaError(result.stderr.strip() or result.stdout.strip(), result.returncode)
        documents = [json.loads(line) for line in result.stdout.split("\n") if line]
        return documents[0] if len(documents) == 1 and arguments[0] not in ("consume", "sql", "logs") else documents

    def _request(self, instruction: str) -> str:
        """Writes an instruction to ``samsa fixture``, and returns the response."""
        self._require_directory()
        assert self._process.stdin is not None
        if self._process.poll() is None:
            self._process.stdin.write(f"{instruction}\n".encode())
            self._process.stdin.flush()
        # A timeout of the test may have interrupted the wait for an earlier response.
        self._unanswered += 1
        while self._unanswered > 0:
            response = self._read_line()
            self._unanswered -= 1
        return response

    def _require_directory(self) -> str:
        if self._directory is None:
            raise SamsaError('The cluster is not running. Use it in a "with" block.')
        return self._directory

    def _read_line(self) -> str:
        """Returns the next line of ``samsa fixture``, or raises the error with which it has exited."""
        assert self._process.stdout is not None
        if line := self._process.stdout.readline():
            return line.decode().rstrip("\r\n")
        exit_code = self._process.wait()
        self._errors.seek(0)
        raise SamsaError(self._errors.read().decode(errors="replace").strip(), exit_code)


def _repeated(flag: str, configs: Configs | None) -> list[str]:
    words = []
    for key, value in (configs or {}).items():
        words += [flag, f"{key}={str(value).lower() if isinstance(value, bool) else value}"]
    return words


def _environment() -> dict[str, str]:
    """Returns the environment without the variables that would direct a command to another cluster."""
    other_cluster = "SAMSA_BOOTSTRAP", "SAMSA_COMMAND_CONFIG", "SAMSA_DIR", "SAMSA_PROFILE", "SCHEMA_REGISTRY_URL"
    return {name: value for name, value in os.environ.items() if name not in other_cluster}


def _find_executable() -> str:
    """Returns the executable of this wheel. It is not on the PATH unless the virtual environment is activated."""
    from importlib import metadata

    name = "samsa.exe" if os.name == "nt" else "samsa"
    installed = [str(file.locate()) for file in metadata.files("samsa-cluster") or [] if file.name == name]
    # "pip install --target" moves the file after it has recorded the path.
    for path in [os.path.join(os.path.dirname(__file__), os.pardir, "bin", name), *installed]:
        if os.path.isfile(path):
            return os.path.abspath(path)
    raise SamsaError(f"The executable {name} is missing. Install the wheel again.")
