FROM debian:12-slim
# Patroni creates the database, so the PostgreSQL package must not.
RUN mkdir /etc/postgresql-common \
 && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      postgresql-15 patroni python3-etcd etcd-server etcd-client \
 && rm -rf /var/lib/apt/lists/* \
 && install --directory --owner=postgres --group=postgres /data
ENV PATH=/usr/lib/postgresql/15/bin:$PATH LANG=C.UTF-8
USER postgres
