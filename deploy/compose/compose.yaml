# A cluster of three members on one machine. Run from the root of a checkout or of an unpacked distribution:
#
#   docker compose -f deploy/compose/compose.yaml up --build
#   etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
name: cairn

x-member: &member
  image: localhost/cairn/etcd:3.7.5-cairn.0.1.0
  # No registry has the image. The first service builds it for all three.
  pull_policy: never
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # For flight recordings and jcmd.
  tmpfs: [/tmp]
  restart: unless-stopped
  stop_grace_period: 30s
  networks: [cluster]

x-cluster: &cluster
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: infra1=http://infra1:2380,infra2=http://infra2:2380,infra3=http://infra3:2380
  ETCD_INITIAL_CLUSTER_TOKEN: etcd-cluster-1
  # Keeps an hour of history. Without compaction, the store would grow until it refuses writes.
  ETCD_AUTO_COMPACTION_RETENTION: 1h
  ETCD_AUTO_COMPACTION_EARLY: "true"
  # A member with an empty volume bootstraps, joins or repairs, as its peers' answers require. That is safe, because a
  # container never starts without its named volume.
  ETCD_AUTO_JOIN: "true"
  # With "existing", the members bootstrap no cluster even if all volumes are empty.
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
  infra1:
    <<: *member
    build:
      context: ../..
      dockerfile: deploy/container/Dockerfile
      args: [DISTRIBUTION]
    environment:
      <<: *cluster
      ETCD_NAME: infra1
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://infra1:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://infra1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["infra1:/var/lib/etcd"]
  infra2:
    <<: *member
    environment:
      <<: *cluster
      ETCD_NAME: infra2
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://infra2:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://infra2:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["infra2:/var/lib/etcd"]
  infra3:
    <<: *member
    environment:
      <<: *cluster
      ETCD_NAME: infra3
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://infra3:2380
      ETCD_ADVERTISE_CLIENT_URLS: http://infra3:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["infra3:/var/lib/etcd"]

networks:
  cluster: {}

volumes:
  infra1: {}
  infra2: {}
  infra3: {}
