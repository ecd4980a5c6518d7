"""The pytest fixtures. pytest loads this module through the wheel's entry point."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import suppress
from typing import Any

import pytest

from . import Cluster, SamsaError

_NODES_HELP = "number of nodes of the samsa fixture"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("samsa_nodes", _NODES_HELP, default="3")
    parser.addini("samsa_config", "broker configs of the samsa fixture, one KEY=VALUE per line", type="linelist")
    parser.addini("samsa_secure", "whether the samsa fixture requires TLS and a password", type="bool", default=False)
    parser.addini("samsa_kafka_timing", "whether failovers take as long as in Kafka", type="bool", default=False)
    parser.addini("samsa_racks", "racks over which the nodes of the samsa fixture are spread, such as a,b,c")
    parser.addini("samsa_advertise", "name by which containers reach the samsa fixture, such as host.docker.internal")
    parser.addini("samsa_host", "address on which the samsa fixture listens in addition to loopback")


def pytest_load_initial_conftests(early_config: pytest.Config, parser: pytest.Parser) -> None:
    try:
        early_config.getini("samsa_nodes")
    except (TypeError, pytest.UsageError):
        # pytest 9 does not convert a TOML number to a string, and versions before 8.4 have no type "int".
        parser.addini("samsa_nodes", _NODES_HELP, type="int", default=3)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Keeps the logs of the clusters that a failed test has used, and adds their path to its report."""
    report = (yield).get_result()
    if not report.failed or report.when == "teardown":
        return
    for cluster in {value for value in getattr(item, "funcargs", {}).values() if isinstance(value, Cluster)}:
        # A cluster that has already ended has no logs, and an error here would abort the whole test run.
        with suppress(SamsaError, OSError):
            report.sections.append(("samsa", f"The logs of the nodes are kept in {cluster.save_logs()}"))


@pytest.fixture
def samsa(pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """A new cluster for each test."""
    with _configured_cluster(pytestconfig) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def samsa_session(pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """A cluster that all tests share. Each worker of pytest-xdist has its own."""
    with _configured_cluster(pytestconfig) as cluster:
        yield cluster


def _configured_cluster(pytestconfig: pytest.Config) -> Cluster:
    nodes = str(pytestconfig.getini("samsa_nodes"))
    if not nodes.isdecimal():
        raise pytest.UsageError(f'samsa_nodes must be a number, not "{nodes}".')
    config = {}
    for line in pytestconfig.getini("samsa_config"):
        key, separator, value = line.partition("=")
        if not separator:
            raise pytest.UsageError(f'Each line of samsa_config must be KEY=VALUE, not "{line}".')
        config[key.strip()] = value.strip()
    names = ("secure", "kafka_timing", "racks", "advertise", "host")
    options = {name: pytestconfig.getini(f"samsa_{name}") for name in names}
    return Cluster(int(nodes), config=config, **options)
