"""Tests of the installed wheel. executable.long.test.ts and the release workflow run them."""

import inspect
import json
import os
import socket
import subprocess
import sys
import textwrap
import time
import urllib.request

import pytest
from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, ConfigResource
from samsa import Cluster, SamsaError


def read(cluster, topic, count):
    consumer = Consumer({**cluster.client_config, "group.id": "g", "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    values, deadline = [], time.monotonic() + 60
    while len(values) < count and time.monotonic() < deadline:
        values += [record.value().decode() for record in consumer.consume(100, 0.1) if not record.error()]
    consumer.close()
    return values


def leader(producer, topic):
    return producer.list_topics(topic, timeout=60).topics[topic].partitions[0].leader


def test_records_survive_the_loss_of_their_leader(samsa):
    samsa.create_topic("orders", partitions=1, replication_factor=3, config={"min.insync.replicas": 2})
    producer = Producer({"bootstrap.servers": samsa.bootstrap_servers, "enable.idempotence": True})
    values = [str(number) for number in range(200)]
    for value in values[:100]:
        producer.produce("orders", value)
    assert producer.flush(60) == 0
    first = leader(producer, "orders")

    assert samsa.kill("leader:orders/0") == [first]
    for value in values[100:]:
        producer.produce("orders", value)
    assert producer.flush(60) == 0
    assert leader(producer, "orders") != first
    assert read(samsa, "orders", 200) == values

    samsa.restart(first)
    assert samsa.kill(first) == [first]


def test_the_registry_accepts_a_schema(samsa_session):
    request = urllib.request.Request(
        f"{samsa_session.schema_registry_url}/subjects/numbers-value/versions",
        json.dumps({"schema": '"int"'}).encode(),
        {"Content-Type": "application/json"},
    )
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        assert json.load(response)["id"] == 1
    assert len(samsa_session.schema_registry_urls) == 3


def test_a_cluster_ignores_other_clusters_and_ends_with_its_block(monkeypatch):
    monkeypatch.setenv("SAMSA_COMMAND_CONFIG", os.path.join("missing", "client.properties"))
    with Cluster(config={"num.partitions": 4, "auto.create.topics.enable": False}) as cluster:
        cluster.create_topic("t")
        cluster.run("produce", "t", input='{"value": "a\u2028b", "partition": 3}\n')
        records = cluster.run("consume", "t", "--exit-at-end")
        assert [(record["partition"], record["value"]) for record in records] == [(3, "a\u2028b")]
        with pytest.raises(SamsaError, match="already exists") as failure:
            cluster.create_topic("t")
        assert failure.value.exit_code == 6
    host, port = cluster.bootstrap_servers.split(":")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((host, int(port)))
    with pytest.raises(SamsaError, match="not running"):
        cluster.kill(1)


def test_a_secure_cluster_keeps_its_address_and_credentials_across_a_reset():
    with Cluster(nodes=3, secure=True) as cluster:
        assert cluster.client_config["security.protocol"] == "SASL_SSL"
        cluster.create_topic("orders")
        cluster.run("produce", "orders", input='{"value": "old"}\n')
        assert read(cluster, "orders", 1) == ["old"]
        cluster.kill(2)

        cluster.reset()
        cluster.create_topic("orders", replication_factor=3)
        cluster.run("produce", "orders", input='{"value": "new"}\n')
        assert read(cluster, "orders", 1) == ["new"]


def test_a_failed_start_reports_the_reason():
    with pytest.raises(SamsaError, match="num.partitions"):
        with Cluster(config={"num.partitions": "many"}):
            pass


def test_the_words_after_two_dashes_are_passed_unchanged(samsa_session):
    program = "import json, sys; print(json.dumps(sys.argv[1:]))"
    assert samsa_session.run("exec", "--nodes", "1", "--", sys.executable, "-c", program, "one") == ["one"]


def test_the_number_of_nodes_may_be_a_toml_number(tmp_path):
    (tmp_path / "pyproject.toml").write_text("[tool.pytest]\nsamsa_nodes = 1\n")
    (tmp_path / "test_one.py").write_text("def test_one(samsa):\n    assert len(samsa.schema_registry_urls) == 1\n")
    result = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, encoding="utf-8")
    assert result.returncode == 0, result.stdout


def test_kafka_timing_is_an_option_of_the_fixture(samsa_session, tmp_path):
    def session_timeout(cluster):
        resource = ConfigResource("broker", "1")
        admin = AdminClient(cluster.client_config)
        return admin.describe_configs([resource])[resource].result(60)["broker.session.timeout.ms"].value

    assert session_timeout(samsa_session) != "9000"
    (tmp_path / "pytest.ini").write_text("[pytest]\nsamsa_nodes = 1\nsamsa_kafka_timing = true\n")
    (tmp_path / "test_timing.py").write_text(
        "from confluent_kafka.admin import AdminClient, ConfigResource\n"
        + textwrap.dedent(inspect.getsource(session_timeout))
        + "def test_timing(samsa):\n    assert session_timeout(samsa) == '9000'\n"
    )
    result = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, encoding="utf-8")
    assert result.returncode == 0, result.stdout


def test_a_timeout_ends_a_command_that_a_fault_has_blocked(samsa):
    samsa.client_fault("silence", client_id="samsa-cli", duration="10m")
    with pytest.raises(subprocess.TimeoutExpired):
        samsa.run("topic", "list", "--timeout", "600", timeout=1)
    samsa.heal()
    samsa.run("topic", "list")


def test_a_failed_test_keeps_the_logs(tmp_path):
    (tmp_path / "test_fails.py").write_text("def test_fails(samsa):\n    assert False\n")
    command = [sys.executable, "-m", "pytest", "-o", "samsa_nodes=1"]
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    result = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, encoding="utf-8")
    [log] = tmp_path.glob("samsa-logs-*/node-1.log")
    assert f"The logs of the nodes are kept in {log.parent}" in result.stdout
