# From the repository root: docker build -f deploy/docker/Dockerfile -t flotilla:local .
ARG NODE_IMAGE=node:26-bookworm-slim

FROM ${NODE_IMAGE} AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
RUN node scripts/build.mjs --bin && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

FROM ${NODE_IMAGE}
COPY --from=build /build/package.json /build/LICENSE /build/NOTICE /opt/flotilla/
COPY --from=build /build/docs/licences /opt/flotilla/docs/licences
COPY --from=build /build/node_modules /opt/flotilla/node_modules
COPY --from=build /build/dist/bin /opt/flotilla/dist/bin
RUN ln -s /opt/flotilla/dist/bin/flotilla.js /usr/local/bin/flotilla \
    && install -d -o 1000 -g 1000 /var/lib/flotilla

# Numeric, so that Kubernetes can verify runAsNonRoot.
USER 1000:1000
WORKDIR /var/lib/flotilla
VOLUME /var/lib/flotilla
ENV FLOTILLA_DATA_DIR=/var/lib/flotilla/data
# IPv4 and IPv6, or only IPv4 where the kernel has no IPv6.
ENV FLOTILLA_HOST=::
# With FLOTILLA_WORKERS, each further worker uses the next port after each of these.
EXPOSE 9092 9192 9644
# With FLOTILLA_PROTOCOLS: AMQP, RocketMQ, RocketMQ gRPC, STOMP, beanstalkd, RabbitMQ's management API, the schema registry.
EXPOSE 5672 9876 8081 61613 11300 15672 18081
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
    CMD ["node", "-e", "fetch('http://127.0.0.1:' + (process.env.FLOTILLA_ADMIN_PORT ?? 9644) + '/readyz?exclude=majority').then((r) => process.exit(r.ok ? 0 : 1))"]

# Exec form: the node itself receives SIGTERM.
ENTRYPOINT ["flotilla"]
CMD ["node"]
