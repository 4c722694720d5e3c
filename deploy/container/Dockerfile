# Container image of Cairn, which takes the place of etcd's; see README.md in this directory. From the root of a
# checkout or of an unpacked distribution:
#
#   docker build -f deploy/container/Dockerfile -t localhost/cairn/etcd:3.7.5-cairn.0.1.0 .

FROM golang:1.27-trixie AS etcdctl
WORKDIR /source
COPY deploy/container/etcdctl/ ./
RUN sh build /out/etcdctl /out/legal

# The archive for Linux has the same runtime: deploy/package/bundle reads its options here.
# Monitoring tools inject agents and JMX into every JVM of a host, and a missing module ends the start. An agent may use
# any standard module, so the modules from java.se on are for them.
FROM eclipse-temurin:25-jdk AS runtime
RUN jlink --output /out --strip-debug --no-header-files --no-man-pages --compress zip-6 --add-modules \
    java.base,java.logging,java.management,java.naming,java.xml,jdk.attach,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.management.jfr,jdk.net,jdk.unsupported,java.se,jdk.management.agent,jdk.zipfs \
    # The start script chooses the libraries in machine code by these lines, which jlink leaves out.
    && grep -E '^(OS_ARCH|OS_NAME|LIBC)=' "$JAVA_HOME/release" >>/out/release

FROM eclipse-temurin:25-jdk AS distribution
WORKDIR /source
COPY . .
# A distribution in the context, such as "deploy/target/dist/cairn-*", which is used instead of the sources.
ARG DISTRIBUTION=
RUN sh deploy/container/collect "$DISTRIBUTION" /out

FROM debian:trixie-slim
COPY --from=etcdctl /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=etcdctl /out/etcdctl /usr/local/bin/
COPY --from=runtime /out /opt/java
COPY --from=distribution /out /opt/cairn
COPY --from=etcdctl /out/legal /opt/cairn/legal/etcdctl

ENV CAIRN_JAVA_HOME=/opt/java \
    CAIRN_CACHE=/opt/cairn/cache
# Changes no copied file, because the layer would hold that file a second time. Any user may create a data directory.
RUN CAIRN_PREPARE=yes /opt/cairn/bin/etcd \
    && ln -s /opt/cairn/deploy/container/etcd /opt/cairn/bin/etcdutl /usr/local/bin/ \
    && install -d -m 1777 /var/lib/etcd /var/etcd /bitnami/etcd

# Not a VOLUME, which would hide the data in a volume that is mounted above it.
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["/opt/cairn/deploy/container/health"]
ENTRYPOINT ["/opt/cairn/deploy/container/entrypoint"]
CMD ["/usr/local/bin/etcd"]
