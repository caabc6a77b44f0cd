# An image of a controller; see CONTAINERS in ephord(8). BASE must be the release of Debian that built the packages.
#
#   ./quickstart package
#   buildah build -f Containerfile -t ephor build/deb
ARG BASE=docker.io/library/debian:13-slim
FROM ${BASE}

COPY ephor_*.deb ephor-database-checks_*.deb /tmp/packages/
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        systemd-standalone-sysusers ca-certificates monitoring-plugins-basic tini tzdata /tmp/packages/*.deb \
    && apt-get clean \
    && rm -r /tmp/packages /var/lib/apt/lists/* \
    && install -d -m 0750 /var/lib/ephor

VOLUME ["/etc/ephor", "/var/lib/ephor"]
EXPOSE 7473 7480

# ephord starts as root to give each of its processes a user. tini reaps the orphans of plugins.
ENTRYPOINT ["tini", "-s", "--"]
CMD ["ephord", "--foreground"]
