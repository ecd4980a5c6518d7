# Three nodes on one Docker host. Build the image "samsa" from the Dockerfile first.
# Other containers connect to samsa-1:9092, and applications on the host to localhost:19092.
x-node: &node
  image: samsa
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  stop_grace_period: 1m
  restart: unless-stopped

x-environment: &environment
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@samsa-1:9093,2@samsa-2:9093,3@samsa-3:9093
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,HOST://:9094
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2

services:
  samsa-1:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://samsa-1:9092,HOST://localhost:19092
    ports: ['127.0.0.1:19092:9094']
    volumes: ['data-1:/var/lib/kafka/data']

  samsa-2:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://samsa-2:9092,HOST://localhost:29092
    ports: ['127.0.0.1:29092:9094']
    volumes: ['data-2:/var/lib/kafka/data']

  samsa-3:
    <<: *node
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://samsa-3:9092,HOST://localhost:39092
    ports: ['127.0.0.1:39092:9094']
    volumes: ['data-3:/var/lib/kafka/data']

volumes:
  data-1:
  data-2:
  data-3:
