# Postgres, Elasticsearch, Redis and Lanternist on one machine, with the shop of examples/shop.
# Write the secrets once to .env, which every command of Compose reads. Postgres keeps its first password in its volume.
#   [ -e .env ] || (umask 077; for n in LANTERNIST_TOKEN POSTGRES_PASSWORD; do echo "$n=$(openssl rand -hex 16)"; done > .env)
#   docker compose up
# After an edit in examples/shop, deploy it with: docker compose exec lanternist /lanternist apply --wait
name: lanternist

services:
  postgres:
    image: postgres:17
    command: [postgres, -c, wal_level=logical, -c, max_slot_wal_keep_size=10GB]
    environment:
      POSTGRES_DB: shop
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it in .env, as the top of compose.yaml shows}
    volumes:
      - postgres:/var/lib/postgresql/data
      - ./examples/shop/schema.sql:/docker-entrypoint-initdb.d/1-schema.sql:ro
    healthcheck:
      # During its initialization, the image runs a temporary server that answers only on the Unix socket.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres, -d, shop]
      interval: 2s
      timeout: 3s
      retries: 60
    restart: unless-stopped

  elasticsearch:
    image: docker.elastic.co/elasticsearch/elasticsearch:8.19.20
    environment:
      discovery.type: single-node
      xpack.security.enabled: "false"
      ES_JAVA_OPTS: -Xms512m -Xmx512m
    volumes:
      - elasticsearch:/usr/share/elasticsearch/data
    healthcheck:
      test: [CMD-SHELL, "curl -fs 'http://localhost:9200/_cluster/health?wait_for_status=yellow&timeout=2s'"]
      interval: 3s
      timeout: 5s
      retries: 60
    restart: unless-stopped

  redis:
    image: redis:7
    command: [redis-server, --maxmemory-policy, noeviction]
    volumes:
      - redis:/data
    healthcheck:
      test: [CMD, redis-cli, ping]
      interval: 2s
      timeout: 3s
      retries: 60
    restart: unless-stopped

  lanternist:
    build: .
    pull_policy: build # otherwise `up` keeps the old image after `git pull`
    depends_on:
      postgres: {condition: service_healthy}
      elasticsearch: {condition: service_healthy}
      redis: {condition: service_healthy}
    command: [run]
    environment:
      LANTERNIST_CONFIG: /etc/lanternist/compose/lanternist.yaml
      DATABASE_URL: postgres://postgres@postgres:5432/shop
      PGPASSWORD: ${POSTGRES_PASSWORD} # not in the URL, where special characters would have to be escaped
      LANTERNIST_TOKEN: ${LANTERNIST_TOKEN:?set it in .env, as the top of compose.yaml shows}
    volumes:
      - lanternist:/var/lib/lanternist
      - ./examples/shop:/etc/lanternist:ro # a mount of one file would keep its old text after git or an editor has replaced it
    ports:
      - 127.0.0.1:8080:8080
    healthcheck:
      test: [CMD, /lanternist, status, --check]
      interval: 5s
      timeout: 5s
      retries: 30
    stop_grace_period: 60s
    restart: unless-stopped

volumes:
  postgres:
  elasticsearch:
  redis:
  lanternist:
