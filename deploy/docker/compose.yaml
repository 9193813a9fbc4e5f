# Three nodes without TLS or authentication. See docs/operate/deployment.md.
# Clients on the host use 127.0.0.1:19092; containers on this network use flotilla-1:9092.
# If that network has only IPv6, set HOST_LOOPBACK='[::1]': Docker cannot publish its ports on an IPv4 address.
name: flotilla

x-node: &node
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
  init: true
  restart: unless-stopped
  stop_grace_period: 60s
  # Unlike the image's check, this one makes `up --wait` wait until the node has caught up.
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - fetch('http://127.0.0.1:9644/readyz?exclude=majority&include=caught-up').then((r) => process.exit(Number(!r.ok)))
    interval: 5s
    timeout: 5s
    start_period: 1h
  read_only: true
  cap_drop: [ALL]
  ulimits:
    nofile: 65536

x-settings: &settings
  FLOTILLA_VOTERS: 1@flotilla-1:9192,2@flotilla-2:9192,3@flotilla-3:9192
  # Besides Kafka's: a list of amqp, rocketmq, stomp and beanstalk, or all.
  FLOTILLA_PROTOCOLS: none
  FLOTILLA_LISTENERS: INTERNAL://[::]:9092,EXTERNAL://[::]:9094
  FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT

# No depends_on: the first start needs all three nodes. To update a running cluster, name one service at a time.
services:
  flotilla-1:
    <<: *node
    environment:
      <<: *settings
      FLOTILLA_NODE_ID: '1'
      FLOTILLA_ADVERTISED_HOST: flotilla-1
      FLOTILLA_ADVERTISED_LISTENERS: INTERNAL://flotilla-1:9092,EXTERNAL://${HOST_LOOPBACK:-127.0.0.1}:19092
    ports:
      - ${HOST_LOOPBACK:-127.0.0.1}:19092:9094
      - ${HOST_LOOPBACK:-127.0.0.1}:19644:9644
      - ${HOST_LOOPBACK:-127.0.0.1}:19672:5672
      - ${HOST_LOOPBACK:-127.0.0.1}:19613:61613
      - ${HOST_LOOPBACK:-127.0.0.1}:19300:11300
    volumes: ['data-1:/var/lib/flotilla']

  flotilla-2:
    <<: *node
    environment:
      <<: *settings
      FLOTILLA_NODE_ID: '2'
      FLOTILLA_ADVERTISED_HOST: flotilla-2
      FLOTILLA_ADVERTISED_LISTENERS: INTERNAL://flotilla-2:9092,EXTERNAL://${HOST_LOOPBACK:-127.0.0.1}:19093
    ports:
      - ${HOST_LOOPBACK:-127.0.0.1}:19093:9094
      - ${HOST_LOOPBACK:-127.0.0.1}:19645:9644
      - ${HOST_LOOPBACK:-127.0.0.1}:19673:5672
      - ${HOST_LOOPBACK:-127.0.0.1}:19614:61613
      - ${HOST_LOOPBACK:-127.0.0.1}:19301:11300
    volumes: ['data-2:/var/lib/flotilla']

  flotilla-3:
    <<: *node
    environment:
      <<: *settings
      FLOTILLA_NODE_ID: '3'
      FLOTILLA_ADVERTISED_HOST: flotilla-3
      FLOTILLA_ADVERTISED_LISTENERS: INTERNAL://flotilla-3:9092,EXTERNAL://${HOST_LOOPBACK:-127.0.0.1}:19094
    ports:
      - ${HOST_LOOPBACK:-127.0.0.1}:19094:9094
      - ${HOST_LOOPBACK:-127.0.0.1}:19646:9644
      - ${HOST_LOOPBACK:-127.0.0.1}:19674:5672
      - ${HOST_LOOPBACK:-127.0.0.1}:19615:61613
      - ${HOST_LOOPBACK:-127.0.0.1}:19302:11300
    volumes: ['data-3:/var/lib/flotilla']

volumes:
  data-1:
  data-2:
  data-3:
